package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.log.MemoryLog;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Queues this member's proposals, and those that peers have forwarded, for the Raft loop. It
/// limits their number and their total size. Any thread may offer; only the Raft loop polls.
final class ProposalQueue {
  /// A proposal of at most this size does not count against the queue's size limit, which saves two
  /// atomic updates. The limit on the queue's length is enough to bound the memory of such
  /// proposals.
  private static final int MAX_UNCOUNTED_BYTES = 4 << 10;

  private final Queue<Input.Proposed> queue;

  /// The proposals that [#removeEnded] has taken from `queue` and kept. They precede those in
  /// `queue`, and only the Raft loop uses them.
  private final Queue<Input.Proposed> kept = new ArrayDeque<>();

  private final int maxKept;

  /// The total size of this member's own queued proposals. They are counted separately, so that a
  /// flood of forwarded proposals cannot use up their size limit. They rarely reach the limit,
  /// because admission control already limits the size of the writes in flight.
  private final ByteCount localBytes;

  private final ByteCount forwardedBytes;

  /// The maximum size for which one of this member's own proposals is counted: a quarter of the
  /// size limit. Admission control allows four writes of any size to be in flight, and this queue
  /// must be able to hold all four.
  private final long maxLocalWeight;

  /// @param count the maximum number of proposals, which is rounded up to a power of two. While
  ///     Raft takes none, the queue holds up to twice as many
  /// @param bytes the maximum total size of this member's proposals, and separately of the
  ///     forwarded proposals; small proposals are not counted, and a single proposal may be larger
  ProposalQueue(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.maxKept = count;
    this.maxLocalWeight = Math.max(1, bytes / 4);
    this.localBytes = new ByteCount(bytes);
    this.forwardedBytes = new ByteCount(bytes);
  }

  /// Queues `input`. Returns false, and does not queue it, if the queue is full.
  boolean offer(Input.Proposed input) {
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

  Input.@Nullable Proposed poll() {
    Input.Proposed input = kept.isEmpty() ? queue.poll() : kept.poll();
    if (input != null) {
      release(input);
    }
    return input;
  }

  /// Discards the proposals that have timed out or were abandoned. While Raft takes none, they
  /// would keep their entries on the heap, and their places from new proposals.
  void removeEnded() {
    for (int left = kept.size(); left > 0; left--) {
      keepUnlessEnded(kept.remove());
    }
    for (int left = maxKept; left > 0 && kept.size() < maxKept && !queue.isEmpty(); left--) {
      keepUnlessEnded(queue.remove());
    }
  }

  private void keepUnlessEnded(Input.Proposed input) {
    if (input.listener().hasEnded()) {
      release(input);
    } else {
      kept.add(input);
    }
  }

  private void release(Input.Proposed input) {
    long weight = weightOf(input);
    if (weight > 0) {
      counterOf(input).release(weight);
    }
  }

  private ByteCount counterOf(Input.Proposed input) {
    return input instanceof Input.Forwarded ? forwardedBytes : localBytes;
  }

  /// Returns the number of bytes that `input` counts against the size limit. It is 0 for a small
  /// proposal and for this member's own configuration changes.
  private long weightOf(Input.Proposed input) {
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
