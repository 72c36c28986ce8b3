package dev.etcdj.server.member.assembly;

import dev.etcdj.core.node.NodeLimits;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.MemoryBudget;

/// The bounds of a member's node and of its admission.
public record Limits(
    NodeLimits.Queues queues,
    NodeLimits.Requests requests,
    NodeLimits.Raft raft,
    NodeLimits.Watch watch,
    NodeLimits.Index index,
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
        new NodeLimits.Queues(raftQueue, budget.proposalBytes(), WAL_APPENDS, 64),
        new NodeLimits.Requests(
            budget.pendingProposals(),
            Math.max(1 << 16, budget.openCalls()),
            budget.maxWriteResultBytes()),
        new NodeLimits.Raft(
            new NodeLimits.Log(100, logBytes, CHECKPOINT_BYTES),
            APPEND_BYTES,
            512,
            Math.max(logBytes / 2, 2L * APPEND_BYTES)),
        new NodeLimits.Watch(
            () -> watchCacheBytes(budget),
            RING_REVISIONS,
            budget.largeRevisionBytes(),
            budget.maxResponseBytes()),
        new NodeLimits.Index(budget.indexBytes(), budget.maxIndexBytes()),
        new Admission.Limits(
            budget.pool(), SMALL_RESPONSE_BYTES, windowBytes(budget), budget.sizeLimits()));
  }

  public NodeLimits node() {
    return new NodeLimits(queues, requests, raft, watch, index);
  }
}
