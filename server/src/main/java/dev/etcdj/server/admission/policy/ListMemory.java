package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.ResponseMemory;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.Waiter;
import org.jspecify.annotations.Nullable;

/// The memory of a call that lists something other than a range of keys. It shares the queue of
/// [BigReads], so that it delays no write. Like those, it waits until its client leaves.
@OwnedBy("event-loop")
final class ListMemory implements ResponseMemory, Waiter {
  private final Admission admission;
  private final UnaryLifecycle<?> call;
  private final Runnable afterRelease;

  /// Null while the response is small, so that a small one takes no lock.
  private MemoryQueue.@Nullable Reservation reservation;

  private long bytes;
  private @Nullable Runnable retry;

  private int retained;
  private boolean closed;

  /// @param afterRelease runs after each [#release]
  ListMemory(Admission admission, UnaryLifecycle<?> call, Runnable afterRelease) {
    this.afterRelease = afterRelease;
    this.admission = admission;
    this.call = call;
  }

  @Override
  public boolean reserve(long wanted, Runnable then) {
    if (call.hasEnded()) {
      return false;
    }
    MemoryQueue queue = admission.largeReads();
    if (reservation == null) {
      if (!admission.isLargeResponse(wanted)) {
        return true;
      }
      Flow flow = Flow.of(call.user(), ByteString.EMPTY);
      reservation = queue.newReservation(call.connection(), () -> flow, this);
    }
    bytes = wanted;
    retry = then;
    if (reservation.reserve(wanted)) {
      retry = null;
      return true;
    }
    queue.shed(admission.maxWaiting(), RefusalReason.READ_QUEUE);
    return false;
  }

  /// Keeps only what the transport needs to send the response.
  ///
  /// @return false if less than that is reserved
  boolean shrinkTo(int responseBytes) {
    return reservation != null && responseBytes <= bytes && reservation.reserve(responseBytes);
  }

  @Override
  public void granted() {
    call.record().capacityGranted();
    call.loop().enqueue(this::useGrant);
  }

  private void useGrant() {
    Runnable then = retry;
    retry = null;
    try {
      if (then != null && !call.hasEnded()) {
        then.run();
      }
    } catch (RuntimeException e) {
      CallErrors.failCall(call, call.method(), e);
    }
  }

  @Override
  public void failed(EtcdException error) {
    call.failed(error);
  }

  @Override
  public void retain() {
    retained++;
  }

  @Override
  public void release() {
    retained--;
    releaseIfUnused();
    afterRelease.run();
  }

  boolean isRetained() {
    return retained > 0;
  }

  /// The call's permit is released. This may be called again.
  void callClosed() {
    closed = true;
    retry = null;
    releaseIfUnused();
  }

  private void releaseIfUnused() {
    if (closed && retained == 0 && reservation != null) {
      reservation.release();
    }
  }
}
