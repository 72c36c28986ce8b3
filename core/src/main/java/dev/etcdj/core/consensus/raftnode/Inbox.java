package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Queues peer messages and other inputs for the Raft loop. It limits the number of inputs and the
/// total size of the append messages. A full inbox drops new inputs: peers then resend their
/// messages, and linearizable reads repeat their ReadIndex requests. Any thread may offer; only the
/// Raft loop polls.
final class Inbox {
  /// This is the atomic variant of JCTools' queue, because that variant does not need
  /// `sun.misc.Unsafe`. Read it with `poll`, not `relaxedPoll`: `relaxedPoll` may miss an element
  /// whose producer has already woken the loop, and the loop would then go back to sleep.
  private final Queue<Input> queue;

  /// The total size of the queued append messages. Limiting their number is not enough, because an
  /// etcd leader keeps up to 512 appends in flight, each of about 1 MiB.
  private final ByteCount appendBytes;

  @OwnedBy("raft-loop")
  private long polledBytes;

  /// @param count the maximum number of inputs, which is rounded up to a power of two
  /// @param bytes the maximum total size of the entries in the queued append messages; a single
  ///     message may be larger
  Inbox(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.appendBytes = new ByteCount(bytes);
  }

  /// Queues `input`. Returns false, and drops the input, if the inbox is full.
  boolean offer(Input input) {
    long weight = weightOf(input);
    if (weight > 0 && !appendBytes.tryAcquire(weight)) {
      return false;
    }
    boolean accepted = queue.offer(input);
    if (!accepted) {
      appendBytes.release(weight);
    }
    return accepted;
  }

  /// Removes and returns the next input, or returns null if the inbox is empty. A polled append
  /// message still counts against the size limit until [#releasePolled] is called.
  @Nullable Input poll() {
    Input input = queue.poll();
    polledBytes += weightOf(input);
    return input;
  }

  /// Stops counting the polled append messages against the inbox's size limit. Call it after each
  /// batch of polls. The memory limit of the Raft log counts the entries only after the batch, so
  /// the inbox's limit must cover them until then.
  void releasePolled() {
    if (polledBytes > 0) {
      appendBytes.release(polledBytes);
      polledBytes = 0;
    }
  }

  private static long weightOf(@Nullable Input input) {
    return input instanceof Input.Received(Message.Append append)
        ? MemoryLog.weightOf(append.entries())
        : 0;
  }
}
