package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.FlowControl;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import org.jspecify.annotations.Nullable;

/// The memory of one stream's messages, from before they are made until the transport has room
/// again.
///
/// A message that is small beside the free memory is only counted, so clients that do not read
/// their large messages leave room for smaller ones. The others wait in
/// [Admission#streamMessages], where the streams of one key get no turn while they hold more than
/// is left for other keys.
@OwnedBy("event-loop")
public final class StreamMessages implements FlowControl, Waiter {
  /// What this class needs of its call.
  public interface Stream {
    /// The key that it watches or lists.
    ByteString key();

    Flow flow(ByteString key);

    boolean hasEnded();

    /// Whether the transport has room.
    boolean isReady();

    /// Queues a task for the call's loop. Any thread.
    void enqueue(Runnable task);

    /// A reservation that failed may be tried again.
    void onMemory();

    /// Ends the call. Any thread.
    void failed(EtcdException why);
  }

  /// A message passes the queue while this many of its size would fit.
  private static final int PASSING_MESSAGES = 8;

  private final Admission admission;
  private final MemoryPool pool;
  private final Stream call;

  /// See [#setBatchBytes].
  private long batchBytes;

  private MemoryQueue.@Nullable Reservation reservation;
  private boolean waiting;
  private long wantedBytes;

  /// What this stream holds of [Use#STREAM_MESSAGES].
  private long countedBytes;

  /// What was reserved in either way, and that no message has used yet.
  private long creditBytes;

  /// Messages beyond the credit that are on their way to the transport.
  private long uncountedBytes;

  /// Whether a message that has used the credit may still be with the transport.
  private boolean unread;

  /// Whether [#reserve] has refused because of that message.
  private boolean deferred;

  StreamMessages(Admission admission, Stream call) {
    this.admission = admission;
    this.pool = admission.pool();
    this.call = call;
  }

  @Override
  public boolean reserve(long bytes) {
    if (call.hasEnded()) {
      return false;
    }
    if (bytes <= Admission.UNCOUNTED_BYTES || bytes <= creditBytes) {
      return true;
    }
    if (waiting) {
      return false;
    }
    if (PASSING_MESSAGES * bytes <= passingBytes()) {
      pool.add(Use.STREAM_MESSAGES, bytes);
      countedBytes += bytes;
      creditBytes += bytes;
      return true;
    }
    if (unread) {
      deferred = true;
      return false;
    }
    release();
    ByteString key = call.key();
    reservation = admission.streamMessages().newReservation(key, () -> call.flow(key), this);
    wantedBytes = bytes;
    waiting = true;
    if (reservation.reserve(bytes)) {
      waiting = false;
      creditBytes = bytes;
    }
    return !waiting;
  }

  /// What is left for messages that pass the queue. They may take half of the streams' memory even
  /// if the queue is full, which is when they need to pass. An eighth stays free for other uses.
  private long passingBytes() {
    long free = pool.freeBytes(Use.STREAM_MESSAGES);
    long passed = pool.heldBytes(Use.STREAM_MESSAGES);
    long all = free + passed + pool.heldBytes(Use.DELAYED_MESSAGES);
    return Math.min(all / 2 - passed, free - all / 8);
  }

  /// What all streams have left of `eighths` of the memory that is available to them.
  private long leftOf(int eighths) {
    return pool.availableBytes(Use.STREAM_MESSAGES) / 8 * eighths
        - pool.heldBytes(Use.STREAM_MESSAGES);
  }

  /// Whether several messages may share one write. While memory is short, a client that does not
  /// read gets one message and not a batch.
  @Override
  public boolean mayBatch() {
    return leftOf(4) > 0;
  }

  /// What the stream may add to a full send queue, so that many messages share one flush. It is a
  /// small part of what is left, because a client that stops reading keeps it.
  public long maxBatchBytes() {
    return Math.max(0, leftOf(1) / 32);
  }

  /// Counts what the stream has added to a full send queue, in place of what it added before.
  public void setBatchBytes(long bytes) {
    if (bytes != batchBytes) {
      pool.add(Use.STREAM_MESSAGES, bytes - batchBytes);
      batchBytes = bytes;
    }
  }

  @Override
  public void granted() {
    call.enqueue(this::useGrant);
  }

  private void useGrant() {
    if (!waiting) {
      return;
    }
    waiting = false;
    creditBytes = wantedBytes;
    if (call.isReady()) {
      call.onMemory();
    } else {
      releaseUnused();
    }
  }

  @Override
  public void failed(EtcdException why) {
    call.failed(why);
  }

  @Override
  public void beforeWrite(int bytes) {
    long used = bytes <= Admission.UNCOUNTED_BYTES ? 0 : Math.min(bytes, creditBytes);
    creditBytes -= used;
    uncountedBytes += bytes - used;
    unread |= used > 0;
  }

  @Override
  public void afterWrite() {
    long bytes = uncountedBytes;
    uncountedBytes = 0;
    if (bytes <= Admission.UNCOUNTED_BYTES && !unread && creditBytes == 0) {
      return;
    }
    if (call.isReady()) {
      onDrained();
      return;
    }
    if (!unread) {
      releaseUnused();
    }
    pool.add(Use.STREAM_MESSAGES, bytes);
    countedBytes += bytes;
  }

  /// The transport has room again. Credit that is left stays, for the fragments that follow.
  @Override
  public void onDrained() {
    unread = false;
    if (creditBytes <= Admission.UNCOUNTED_BYTES && !waiting) {
      release();
    } else {
      giveBack(Math.max(0, countedBytes - creditBytes));
    }
    if (deferred) {
      deferred = false;
      call.enqueue(call::onMemory);
    }
  }

  @Override
  public void releaseUnused() {
    if (creditBytes == 0) {
      return;
    }
    if (!unread) {
      giveBack(Math.min(countedBytes, creditBytes));
      endReservation();
    }
    creditBytes = 0;
  }

  public boolean holdsMemory() {
    return countedBytes > 0 || (reservation != null && !waiting);
  }

  void close() {
    setBatchBytes(0);
    release();
  }

  /// Gives the memory of messages back, and stops waiting.
  private void release() {
    giveBack(countedBytes);
    endReservation();
    creditBytes = 0;
    waiting = false;
  }

  private void giveBack(long bytes) {
    if (bytes > 0) {
      pool.add(Use.STREAM_MESSAGES, -bytes);
      countedBytes -= bytes;
    }
  }

  private void endReservation() {
    if (reservation != null) {
      reservation.release();
      reservation = null;
    }
  }
}
