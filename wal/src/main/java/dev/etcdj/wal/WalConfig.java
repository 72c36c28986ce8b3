package dev.etcdj.wal;

/// Sizes and promises of a log.
///
/// @param segmentBytes size a segment is preallocated to; a segment that reaches it is closed and
///     the next one begun
/// @param unsafeNoFsync never sync (a crash then loses acknowledged writes)
/// @param maxSegments files kept, released ones included, before released ones are deleted; 0
///     keeps all (LIM-27)
/// @param maxRetainedBytes the most that any [Retention] keeps beyond those
public record WalConfig(
    long segmentBytes, boolean unsafeNoFsync, int maxSegments, long maxRetainedBytes) {
  /// etcd's sizes, with every sync.
  public static final WalConfig DEFAULT = new WalConfig(64_000_000, false);

  public WalConfig {
    if (segmentBytes < 4096 || maxSegments < 0) {
      throw new IllegalArgumentException(
          "segmentBytes " + segmentBytes + ", maxSegments " + maxSegments);
    }
  }

  /// For a WAL on a disk, whose free space bounds a retention.
  public WalConfig(long segmentBytes, boolean unsafeNoFsync, int maxSegments) {
    this(segmentBytes, unsafeNoFsync, maxSegments, Long.MAX_VALUE);
  }

  /// Keeps as many files as etcd does.
  public WalConfig(long segmentBytes, boolean unsafeNoFsync) {
    this(segmentBytes, unsafeNoFsync, 5);
  }
}
