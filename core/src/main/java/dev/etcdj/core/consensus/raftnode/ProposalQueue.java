package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.log.MemoryLog;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Queues local and forwarded proposals for the Raft loop, and limits their number and bytes. Any
/// thread may offer; only the Raft loop polls.
final class ProposalQueue {
  /// The bytes of proposals up to this size are not counted, which saves time. The queue's length
  /// is enough to bound them.
  private static final int MAX_UNCOUNTED_BYTES = 4 << 10;

  private final Queue<Input.FromClient> queue;

  /// Local proposals are counted separately, so that a flood of forwarded ones cannot cause a local
  /// write to be refused. The write window of admission control keeps them below their limit,
  /// unless timed-out proposals accumulate while the disk is stalled.
  private final ByteCount localBytes;

  private final ByteCount forwardedBytes;

  /// The write window admits up to four writes of any size, so a local proposal counts for at most
  /// a quarter of the limit.
  private final long maxLocalWeight;

  /// @param count the maximum number of proposals, which is rounded up to a power of two
  /// @param bytes the limit on large proposals, which applies to local and forwarded ones
  ///     separately; a single proposal may exceed it
  ProposalQueue(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.maxLocalWeight = Math.max(1, bytes / 4);
    this.localBytes = new ByteCount(bytes);
    this.forwardedBytes = new ByteCount(bytes);
  }

  /// @return false if the queue is full
  boolean offer(Input.FromClient input) {
    long weight = weightOf(input);
    if (weight > 0 && !counterOf(input).tryAcquire(weight)) {
      return false;
    }
    boolean accepted = queue.offer(input);
    if (!accepted && weight > 0) {
      counterOf(input).release(weight);
    }
    return accepted;
  }

  Input.@Nullable FromClient poll() {
    Input.FromClient input = queue.poll();
    long weight = input == null ? 0 : weightOf(input);
    if (input != null && weight > 0) {
      counterOf(input).release(weight);
    }
    return input;
  }

  private ByteCount counterOf(Input.FromClient input) {
    return input instanceof Input.Forwarded ? forwardedBytes : localBytes;
  }

  /// Returns the bytes to count for `input`, which is 0 for a small proposal.
  private long weightOf(Input.FromClient input) {
    long bytes = 0;
    if (input instanceof Input.Proposal local) {
      bytes = local.data().length();
    } else if (input instanceof Input.Forwarded forwarded) {
      bytes = MemoryLog.weightOf(forwarded.message().entries());
    }
    long max = input instanceof Input.Proposal ? maxLocalWeight : bytes;
    return bytes > MAX_UNCOUNTED_BYTES ? Math.min(bytes, max) : 0;
  }
}
