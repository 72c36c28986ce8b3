package dev.etcdj.wal.recovery;

/// What a member wants of its log when it starts. Normal entries that it does not need at once come
/// without their data, so that a log of many gigabytes is opened with little memory.
///
/// @param maxSnapshotIndex snapshot records above it are not used
/// @param storedIndex the last entry whose effects the store holds durably; entries up to it come
///     without their data
/// @param dataBytes the most data of later entries; beyond it the oldest committed ones lose theirs
public record ReplayLimits(long maxSnapshotIndex, long storedIndex, long dataBytes) {
  /// Every entry with its data.
  public static ReplayLimits all(long maxSnapshotIndex) {
    return new ReplayLimits(maxSnapshotIndex, 0, Long.MAX_VALUE);
  }
}
