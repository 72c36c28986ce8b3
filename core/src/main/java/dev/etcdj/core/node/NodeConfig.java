package dev.etcdj.core.node;

/// The settings of a [CoreNode]. Most of them correspond to flags of etcd.
public record NodeConfig(Timing timing, Requests requests, Retention retention, Role role) {
  /// @param requestTimeoutNanos how long a proposal or a read waits before it fails
  /// @param leaseCheckpointNanos the interval between checkpoints of a lease; `Long.MAX_VALUE` for
  ///     none
  /// @param watchProgressNanos the interval between progress notifications of an idle watcher
  public record Timing(
      long heartbeatNanos,
      long electionNanos,
      long requestTimeoutNanos,
      long leaseCheckpointNanos,
      long watchProgressNanos) {
    /// The election timeout in Raft's ticks. One tick is one heartbeat interval.
    int electionTicks() {
      return Math.toIntExact(electionNanos / heartbeatNanos);
    }
  }

  /// @param quotaBackendBytes the value of `--quota-backend-bytes`
  /// @param fastKeepAlive the feature gate `FastLeaseKeepAlive`
  /// @param progressAfterReads the feature gate `ProgressAfterReads`
  public record Requests(
      int maxRequestBytes,
      int maxTxnOps,
      long quotaBackendBytes,
      int maxLearners,
      boolean fastKeepAlive,
      boolean progressAfterReads) {}

  /// How the member discards old log entries and old revisions.
  ///
  /// @param snapshotCount the number of applied entries between two snapshot records in the WAL
  /// @param snapshotCatchupEntries the number of entries that are kept for slow followers
  /// @param compactionBatchLimit the number of revisions that one step of a compaction deletes
  /// @param compactionSleepNanos the pause between two such steps
  public record Retention(
      long snapshotCount,
      long snapshotCatchupEntries,
      int compactionBatchLimit,
      long compactionSleepNanos) {}

  /// How the member takes part in Raft.
  ///
  /// @param leaseRead whether a leader may confirm reads by its lease (ADR 36)
  /// @param replica whether the member serves all requests while it is a learner (ADR 38)
  public record Role(boolean preVote, boolean leaseRead, boolean replica) {}
}
