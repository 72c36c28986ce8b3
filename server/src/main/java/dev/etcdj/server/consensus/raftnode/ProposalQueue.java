package dev.etcdj.server.consensus.raftnode;

import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.server.admission.memory.ByteCount;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Proposals that wait for the raft loop, this member's and forwarded ones, bounded in number and
/// in bytes. Any thread offers; the raft loop polls.
final class ProposalQueue {
  /// The queue's length alone bounds the proposals up to this size, so that they cost no counting.
  private static final int LIGHT_BYTES = 4 << 10;

  private final Queue<Input.FromClient> queue;
  private final ByteCount heavyBytes;

  /// @param count rounded up to a power of two
  /// @param bytes above which no forwarded one is taken, unless it is light or alone
  ProposalQueue(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.heavyBytes = new ByteCount(bytes);
  }

  /// @return false when there is no room for it
  boolean offer(Input.FromClient input) {
    long weight = weightOf(input);
    if (input instanceof Input.Proposal && weight > 0) {
      // Admission bounds the member's own proposals, and knows whom to refuse.
      heavyBytes.add(weight);
    } else if (weight > 0 && !heavyBytes.take(weight)) {
      return false;
    }
    boolean taken = queue.offer(input);
    if (!taken && weight > 0) {
      heavyBytes.giveBack(weight);
    }
    return taken;
  }

  Input.@Nullable FromClient poll() {
    Input.FromClient input = queue.poll();
    long weight = input == null ? 0 : weightOf(input);
    if (weight > 0) {
      heavyBytes.giveBack(weight);
    }
    return input;
  }

  /// 0 for a light one.
  private static long weightOf(Input.FromClient input) {
    long bytes = 0;
    if (input instanceof Input.Proposal own) {
      bytes = own.data().length();
    } else if (input instanceof Input.Forwarded forwarded) {
      bytes = MemoryLog.weightOf(forwarded.message().entries());
    }
    return bytes > LIGHT_BYTES ? bytes : 0;
  }
}
