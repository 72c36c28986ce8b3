package dev.etcdj.core.node;

/// The settings of a [CoreNode]. Most of them correspond to flags of etcd.
public record NodeConfig(Timing timing, Requests requests, Retention retention, Role role) {
  /// @param requestTimeoutNanos how long a proposal or a read waits before it fails
  /// @param leaseCheckpointNanos how often the leader writes a lease's remaining TTL to the Raft
  ///     log; `Long.MAX_VALUE` disables these checkpoints
  /// @param watchProgressNanos the interval between progress notifications to an idle watcher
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

  /// The settings for discarding old log entries and old revisions.
  ///
  /// @param snapshotCount the number of applied entries between two snapshot records in the WAL
  /// @param snapshotCatchupEntries the number of applied entries that are kept, so that a slow
  ///     follower can catch up without a snapshot
  /// @param compactionBatchLimit the number of revisions that one batch of an MVCC compaction
  ///     deletes
  /// @param compactionSleepNanos the pause between two batches of an MVCC compaction
  public record Retention(
      long snapshotCount,
      long snapshotCatchupEntries,
      int compactionBatchLimit,
      long compactionSleepNanos) {}

  /// The settings for this member's behavior in Raft.
  ///
  /// @param leaseRead whether the leader may serve a linearizable read without contacting a quorum
  ///     while its leader lease is valid (ADR 36)
  /// @param replica whether this member serves all kinds of client requests while it is a learner
  ///     (ADR 38)
  public record Role(boolean preVote, boolean leaseRead, boolean replica) {}
}
