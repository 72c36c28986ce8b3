package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.log.MemoryLog;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Proposals that wait for the raft loop, this member's and forwarded ones, bounded in number and
/// in bytes. Any thread offers; the raft loop polls.
final class ProposalQueue {
  /// The queue's length alone bounds the proposals up to this size, so that they cost no counting.
  private static final int LIGHT_BYTES = 4 << 10;

  private final Queue<Input.FromClient> queue;

  /// Counted apart, so that a flood on other members refuses no write of this one. The window keeps
  /// them below their limit, unless proposals that have timed out pile up behind a stalled disk.
  private final ByteCount ownBytes;

  private final ByteCount forwardedBytes;

  /// The window admits up to four writes of any size, so each counts for at most a quarter.
  private final long maxOwnWeight;

  /// @param count rounded up to a power of two
  /// @param bytes of those that are not light, for each of the two kinds; one is always taken
  ProposalQueue(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.maxOwnWeight = Math.max(1, bytes / 4);
    this.ownBytes = new ByteCount(bytes);
    this.forwardedBytes = new ByteCount(bytes);
  }

  /// @return false when there is no room for it
  boolean offer(Input.FromClient input) {
    long weight = weightOf(input);
    if (weight > 0 && !bytesOf(input).take(weight)) {
      return false;
    }
    boolean taken = queue.offer(input);
    if (!taken && weight > 0) {
      bytesOf(input).giveBack(weight);
    }
    return taken;
  }

  Input.@Nullable FromClient poll() {
    Input.FromClient input = queue.poll();
    long weight = input == null ? 0 : weightOf(input);
    if (input != null && weight > 0) {
      bytesOf(input).giveBack(weight);
    }
    return input;
  }

  private ByteCount bytesOf(Input.FromClient input) {
    return input instanceof Input.Forwarded ? forwardedBytes : ownBytes;
  }

  /// 0 for a light one.
  private long weightOf(Input.FromClient input) {
    long bytes = 0;
    if (input instanceof Input.Proposal own) {
      bytes = own.data().length();
    } else if (input instanceof Input.Forwarded forwarded) {
      bytes = MemoryLog.weightOf(forwarded.message().entries());
    }
    long most = input instanceof Input.Proposal ? maxOwnWeight : bytes;
    return bytes > LIGHT_BYTES ? Math.min(bytes, most) : 0;
  }
}
