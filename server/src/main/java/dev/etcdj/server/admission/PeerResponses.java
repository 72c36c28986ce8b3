package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import java.util.function.Consumer;

/// Reserves memory for the large responses to requests that other members forward. They wait in the
/// queue of the lists, as one flow. Thread-safe.
public record PeerResponses(Admission admission) {
  private static final Flow PEERS = new Flow("", ByteString.copyFromUtf8("peers/"));

  /// Runs one of the two callbacks, now or later, on any thread.
  ///
  /// @param granted receives the action that gives the memory back
  public void reserve(long bytes, long maxWaitNanos, Consumer<Runnable> granted, Runnable refused) {
    if (!admission.isLargeResponse(bytes)) {
      granted.accept(() -> {});
      return;
    }
    Request request = new Request(admission.largeReads(), granted, refused);
    if (request.reservation.reserve(bytes, maxWaitNanos)) {
      request.granted();
    } else {
      admission.largeReads().shed(admission.maxWaiting(), RefusalReason.READ_QUEUE);
    }
  }

  private static final class Request implements Waiter {
    final MemoryQueue.Reservation reservation;
    private final Consumer<Runnable> granted;
    private final Runnable refused;

    Request(MemoryQueue queue, Consumer<Runnable> granted, Runnable refused) {
      this.granted = granted;
      this.refused = refused;
      // A peer's connection carries one request at a time.
      this.reservation = queue.newReservation(new Object(), () -> PEERS, this);
    }

    @Override
    public void granted() {
      granted.accept(reservation::release);
    }

    @Override
    public void failed(EtcdException why) {
      reservation.release();
      refused.run();
    }
  }
}
