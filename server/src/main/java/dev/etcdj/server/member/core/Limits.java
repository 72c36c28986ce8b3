package dev.etcdj.server.member.core;

import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.MemoryBudget;
import java.util.function.LongSupplier;

/// How much of everything a core holds at most.
public record Limits(
    Queues queues,
    Requests requests,
    Raft raft,
    Watch watch,
    Index index,
    Admission.Limits admission) {
  /// A restart reads at least what was written since the last checkpoint.
  private static final long CHECKPOINT_BYTES = 256L << 20;

  /// Each collection of the young generation copies what the ring holds.
  private static final int RING_REVISIONS = 16_384;

  /// A leader whose disk stalls commits with its followers alone until these are used up. That
  /// should last until it has handed over (bench case `failover`).
  private static final int WAL_APPENDS = 16_384;

  /// The most entries in one append to a follower.
  private static final int APPEND_BYTES = 1 << 20;

  /// A response up to this size fits into the first flow-control window of its stream.
  private static final int SMALL_RESPONSE_BYTES = 64 << 10;

  /// The bound on outstanding writes. A larger one adds to the latency of a quiet flow beside a
  /// flood, and a smaller one limits the throughput over slow disks.
  private static final long WINDOW_BYTES = 2 << 20;

  private static long windowBytes(MemoryBudget budget) {
    return Math.min(WINDOW_BYTES, budget.maxWindowBytes());
  }

  /// Half of what a cache may hold, because previous values come on top.
  private static long watchCacheBytes(MemoryBudget budget) {
    return Math.clamp(budget.pool().cacheBytes() / 2, 1 << 20, 64 << 20);
  }

  /// Those of a member that serves, within `budget`.
  public static Limits within(MemoryBudget budget) {
    long logBytes = budget.raftLogBytes();
    // A leader's queue has room for the windows of all members.
    int raftQueue = Math.min(budget.pendingProposals(), 1 << 14);
    return new Limits(
        new Queues(raftQueue, budget.proposalBytes(), WAL_APPENDS, 64),
        new Requests(
            budget.pendingProposals(),
            Math.max(1 << 16, budget.openCalls()),
            budget.maxWriteResultBytes()),
        new Raft(
            new Log(100, logBytes, CHECKPOINT_BYTES),
            APPEND_BYTES,
            512,
            Math.max(logBytes / 2, 2L * APPEND_BYTES)),
        new Watch(
            () -> watchCacheBytes(budget),
            RING_REVISIONS,
            budget.largeRevisionBytes(),
            budget.maxResponseBytes()),
        new Index(budget.indexBytes(), budget.maxIndexBytes()),
        new Admission.Limits(
            budget.pool(), SMALL_RESPONSE_BYTES, windowBytes(budget), budget.sizeLimits()));
  }

  /// What waits for an agent.
  ///
  /// @param raft client proposals, and other inputs, that wait for the raft loop
  /// @param proposalBytes bytes of those proposals
  /// @param wal appends that wait for the log writer
  /// @param apply tasks that wait for the apply loop
  public record Queues(int raft, long proposalBytes, int wal, int apply) {}

  /// What waits for an answer.
  ///
  /// @param proposals that wait for their entry; a power of two
  /// @param reads linearizable reads that wait
  /// @param resultBytes the key-values that one write may return
  public record Requests(int proposals, int reads, long resultBytes) {}

  /// Of consensus.
  ///
  /// @param messageBytes entries in one append to a follower
  /// @param inflightMessages appends to a follower that are under way
  /// @param inflightBytes and their payload
  public record Raft(Log log, long messageBytes, int inflightMessages, long inflightBytes) {}

  /// Of the log; see [dev.etcdj.server.consensus.raftnode.LogCompactor.Limits].
  ///
  /// @param compactionInterval applied entries between two compactions of the log (LIM-30)
  /// @param memoryBytes the reserve for entries that wait to be applied
  /// @param checkpointBytes written between two checkpoints
  public record Log(long compactionInterval, long memoryBytes, long checkpointBytes) {}

  /// Of the recent events that watchers share.
  ///
  /// @param cacheBytes what their encoded form may take at the moment
  /// @param ringRevisions revisions they belong to
  /// @param largeRevisionBytes a larger revision is not among them, and is read from the store
  /// @param maxWholeBytes a revision that takes more in wire form is sent in fragments
  public record Watch(
      LongSupplier cacheBytes, int ringRevisions, long largeRevisionBytes, long maxWholeBytes) {
    /// For revisions of any size.
    public Watch(long ringBytes, int ringRevisions) {
      this(() -> ringBytes, ringRevisions, Long.MAX_VALUE, Integer.MAX_VALUE);
    }
  }

  /// Of keys and their changes in memory.
  ///
  /// @param bytes above which nothing is added
  /// @param mostBytes above which the store is not opened
  public record Index(long bytes, long mostBytes) {}
}
