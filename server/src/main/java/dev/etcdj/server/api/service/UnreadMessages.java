package dev.etcdj.server.api.service;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.Waiter;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import org.jspecify.annotations.Nullable;

/// The memory of one stream's messages, from before they are made until the transport has room
/// again.
///
/// While memory is plentiful a short message is only counted. Otherwise it waits in
/// [Admission#streamMessages].
@OwnedBy("event-loop")
final class UnreadMessages implements Waiter {
  /// A longer message tries the queue first. Slow clients hold such messages for long, and would
  /// use up the memory with which ordinary events pass the queue.
  private static final int MAX_SHORT_BYTES = 512 << 10;

  /// Enough for a fragment, or for the largest default value with its previous one.
  private static final int MAX_PASSING_BYTES = 4 << 20;

  private final Admission admission;
  private final StreamCall call;
  private final Runnable room;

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

  /// @param room tells the handler that it may try again
  UnreadMessages(Admission admission, StreamCall call, Runnable room) {
    this.admission = admission;
    this.call = call;
    this.room = room;
  }

  /// See [StreamCall#reserve].
  boolean reserve(long bytes) {
    if (bytes <= Admission.UNCOUNTED_BYTES || bytes <= creditBytes) {
      return true;
    }
    if (waiting) {
      return false;
    }
    if (mayPassQueue(bytes) && admission.pool().tryAcquire(Use.STREAM_MESSAGES, bytes)) {
      countedBytes += bytes;
      creditBytes += bytes;
      return true;
    }
    if (unread) {
      deferred = true;
      return false;
    }
    release();
    // Each stream takes its own turns: one that is stalled must not hold up its connection.
    reservation =
        admission.streamMessages().newReservation(this, () -> call.flow(ByteString.EMPTY), this);
    wantedBytes = bytes;
    waiting = true;
    if (reservation.reserve(bytes)) {
      waiting = false;
      creditBytes = bytes;
    }
    return !waiting;
  }

  /// Slow watchers of a large revision can fill the queue for long. A large value then passes it,
  /// but leaves short messages half of their memory.
  private boolean mayPassQueue(long bytes) {
    if (bytes <= MAX_SHORT_BYTES) {
      return true;
    }
    MemoryPool pool = admission.pool();
    long left = pool.availableBytes(Use.STREAM_MESSAGES) / 8 - pool.heldBytes(Use.STREAM_MESSAGES);
    return !unread
        && bytes <= Math.min(left, MAX_PASSING_BYTES)
        && !admission.streamMessages().hasRoom(bytes);
  }

  @Override
  public void granted() {
    call.loop().enqueue(this::useGrant);
  }

  private void useGrant() {
    if (!waiting) {
      return;
    }
    waiting = false;
    creditBytes = wantedBytes;
    if (call.isReady()) {
      room.run();
    } else {
      releaseCredit();
    }
  }

  @Override
  public void failed(EtcdException why) {
    call.failed(why);
  }

  /// A message is on its way to the transport.
  void add(int bytes) {
    long used = bytes <= Admission.UNCOUNTED_BYTES ? 0 : Math.min(bytes, creditBytes);
    creditBytes -= used;
    uncountedBytes += bytes - used;
    unread |= used > 0;
  }

  /// The messages of [#add] are with the transport.
  void written() {
    long bytes = uncountedBytes;
    uncountedBytes = 0;
    if (bytes <= Admission.UNCOUNTED_BYTES && !unread && creditBytes == 0) {
      return;
    }
    if (call.isReady()) {
      drained();
      return;
    }
    if (!unread) {
      releaseCredit();
    }
    admission.pool().add(Use.STREAM_MESSAGES, bytes);
    countedBytes += bytes;
  }

  /// The transport has room again. Credit that is left stays, for the fragments that follow.
  void drained() {
    unread = false;
    if (creditBytes <= Admission.UNCOUNTED_BYTES && !waiting) {
      release();
    } else {
      giveBack(Math.max(0, countedBytes - creditBytes));
    }
    if (deferred) {
      deferred = false;
      call.loop().enqueue(room);
    }
  }

  /// See [StreamCall#releaseUnused].
  void releaseCredit() {
    if (creditBytes == 0) {
      return;
    }
    if (!unread) {
      giveBack(Math.min(countedBytes, creditBytes));
      endReservation();
    }
    creditBytes = 0;
  }

  boolean holdsMemory() {
    return countedBytes > 0 || (reservation != null && !waiting);
  }

  /// Gives everything back, and stops waiting.
  void release() {
    giveBack(countedBytes);
    endReservation();
    creditBytes = 0;
    waiting = false;
  }

  private void giveBack(long bytes) {
    if (bytes > 0) {
      admission.pool().add(Use.STREAM_MESSAGES, -bytes);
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
