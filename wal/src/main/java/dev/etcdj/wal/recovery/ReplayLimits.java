package dev.etcdj.wal.recovery;

/// What a member wants of its log when it starts.
///
/// The effects of most entries are in the store already. Raft keeps those entries for followers
/// only, so the oldest of them come without their data as soon as all data together is longer than
/// `dataBytes`: a log of many gigabytes can be read with little memory.
///
/// @param maxSnapshotIndex snapshot records above it are not used
/// @param storedIndex last entry whose effects the store holds durably
/// @param dataBytes data to keep; configuration changes and entries after `storedIndex` keep
///     theirs in any case
public record ReplayLimits(long maxSnapshotIndex, long storedIndex, long dataBytes) {
  /// Every entry with its data.
  public static ReplayLimits all(long maxSnapshotIndex) {
    return new ReplayLimits(maxSnapshotIndex, 0, Long.MAX_VALUE);
  }
}
