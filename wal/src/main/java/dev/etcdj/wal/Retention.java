package dev.etcdj.wal;

/// Keeps segments beyond [WalConfig#maxSegments] for a follower that needs their entries. They are
/// deleted all the same if they exceed `maxBytes`, or take more of the disk than they leave free.
///
/// @param fromIndex the first entry that is needed
public record Retention(long fromIndex, long maxBytes) {
  /// No follower needs a segment.
  public static final Retention NONE = new Retention(Long.MAX_VALUE, 0);
}
