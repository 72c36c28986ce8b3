package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Queues peer messages and other inputs for the Raft loop. It limits the number of inputs and the
/// bytes of append messages. A full inbox drops new inputs, and peers and readers retry. Any thread
/// may offer; only the Raft loop polls.
final class Inbox {
  /// JCTools' atomic queues do not need `sun.misc.Unsafe`. Use `poll`, because `relaxedPoll` may
  /// miss an element whose producer has already woken the loop.
  private final Queue<Input> queue;

  /// Bytes need their own limit, because an etcd leader keeps up to 512 appends of any size in
  /// flight.
  private final ByteCount appendBytes;

  @OwnedBy("raft-loop")
  private long polledBytes;

  /// @param count the maximum number of inputs, which is rounded up to a power of two
  /// @param bytes the limit on the entries in queued appends; a single append may exceed it
  Inbox(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.appendBytes = new ByteCount(bytes);
  }

  /// @return false if the inbox is full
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

  /// Returns the next input, or null. The bytes of an append stay counted until [#releasePolled].
  @Nullable Input poll() {
    Input input = queue.poll();
    polledBytes += weightOf(input);
    return input;
  }

  /// Releases the bytes of the polled appends. Call it after each batch of polls. The log counts
  /// the entries only after the batch, so until then the inbox's limit must cover them.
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
