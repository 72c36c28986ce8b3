package dev.etcdj.mvcc.backend;

import java.util.Arrays;

/// Decides when big values are stored as [Pieces]: from a commit that made the file longer although
/// much of it was free, until that room is used. Of the committer.
final class Fragmentation {
  /// Much is this part of the file, and no less than [#LEAST_BYTES].
  private static final int PART = 8;

  private static final long LEAST_BYTES = 4 << 20;

  /// Free bytes after the last commits. What a commit frees, the next one cannot use yet, so only
  /// the least of them counts.
  private final long[] free = new long[3];

  private long fileBytes;
  private boolean splits;

  /// @param opened the state in which the file was found
  Fragmentation(Engine.DurableState opened) {
    fileBytes = opened.fileBytes();
    Arrays.fill(free, fileBytes - opened.usedBytes());
  }

  /// Whether the next commit is to split its big values.
  boolean splits() {
    return splits;
  }

  /// @param unread whether no view was open when the commit began. An old one keeps free pages from
  ///     being used, and the file grows whatever runs it has
  void committed(Engine.DurableState now, boolean unread) {
    boolean grew = unread && now.fileBytes() > fileBytes;
    fileBytes = now.fileBytes();
    free[(int) (now.id() % free.length)] = fileBytes - now.usedBytes();
    long usable = Math.min(free[0], Math.min(free[1], free[2]));
    splits = (splits || grew) && usable > Math.max(LEAST_BYTES, fileBytes / PART);
  }
}
