package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import java.util.Queue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/// Messages from peers and other inputs that wait for the raft loop, bounded in number and in the
/// bytes of appends. A full inbox drops: peers and readers ask again. Any thread offers; the raft
/// loop polls.
final class Inbox {
  /// JCTools' atomic queues need no `sun.misc.Unsafe`. Use `poll`, never `relaxedPoll`: that may
  /// miss an element whose producer has already woken the loop.
  private final Queue<Input> queue;

  /// An etcd leader has up to 512 appends under way, whatever their size.
  private final ByteCount appendBytes;

  @OwnedBy("raft-loop")
  private long polledBytes;

  /// @param count rounded up to a power of two
  /// @param bytes of the entries in appends; one append is always taken
  Inbox(int count, long bytes) {
    this.queue = new MpscAtomicArrayQueue<>(count);
    this.appendBytes = new ByteCount(bytes);
  }

  /// @return false when there is no room for it
  boolean offer(Input input) {
    long weight = weightOf(input);
    if (weight > 0 && !appendBytes.take(weight)) {
      return false;
    }
    boolean taken = queue.offer(input);
    if (!taken) {
      appendBytes.giveBack(weight);
    }
    return taken;
  }

  /// The bytes of an append stay counted until [#releasePolled].
  @Nullable Input poll() {
    Input input = queue.poll();
    polledBytes += weightOf(input);
    return input;
  }

  /// Call it after a batch of polls. The log counts the entries of a batch only after it, so this
  /// bounds the batch too.
  void releasePolled() {
    if (polledBytes > 0) {
      appendBytes.giveBack(polledBytes);
      polledBytes = 0;
    }
  }

  private static long weightOf(@Nullable Input input) {
    return input instanceof Input.Received(Message.Append append)
        ? MemoryLog.weightOf(append.entries())
        : 0;
  }
}
