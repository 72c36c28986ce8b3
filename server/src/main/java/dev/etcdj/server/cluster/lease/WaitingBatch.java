package dev.etcdj.server.cluster.lease;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/// Collects the leader's response to a request at [LeaseRoutes#WAITING_BATCH]. Any thread.
final class WaitingBatch {
  private WaitingBatch() {}

  /// Responds when each lease has its outcome, or after `maxWaitNanos`, so that a slow revoke does
  /// not hold up the other leases. Those without an outcome get [RenewalBatches#FAILED].
  ///
  /// @param renew gets an ID and the receiver of its outcome, which it calls once
  static void serve(
      byte[] request,
      BiConsumer<Long, LongConsumer> renew,
      Timers timers,
      long maxWaitNanos,
      PeerCalls.Answer answer) {
    Map<Long, Long> outcomes = new ConcurrentHashMap<>();
    CompletableFuture<Void> due = new CompletableFuture<>();
    Timers.Handle timer = timers.after(maxWaitNanos, () -> due.complete(null));
    AtomicInteger missing = new AtomicInteger(request.length / Long.BYTES);
    for (ByteBuffer ids = ByteBuffer.wrap(request); ids.hasRemaining(); ) {
      long id = ids.getLong();
      renew.accept(
          id,
          outcome -> {
            outcomes.put(id, outcome);
            if (missing.decrementAndGet() == 0) {
              timer.cancel();
              due.complete(null);
            }
          });
    }
    LongUnaryOperator known = id -> outcomes.getOrDefault(id, RenewalBatches.FAILED);
    var _ = due.thenRun(() -> answer.done(200, RenewalBatches.answer(request, known)));
  }
}
