package dev.etcdj.client.blocking;

import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Waits in the queue of a lock or an election. A caller that gives up must leave the queue, or its
/// session would become the owner without anybody knowing.
final class QueueWait {
  private QueueWait() {}

  static Ownership await(CompletableFuture<Ownership> turn, Supplier<CompletableFuture<?>> leave)
      throws InterruptedException {
    return await(turn, leave, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  static Optional<Ownership> await(
      CompletableFuture<Ownership> turn, Supplier<CompletableFuture<?>> leave, Duration timeout)
      throws InterruptedException {
    Optional<Ownership> won;
    try {
      won = Futures.await(turn, timeout);
    } catch (InterruptedException | EtcdException e) {
      try {
        Futures.await(leave.get());
      } catch (EtcdException stillQueued) {
        e.addSuppressed(stillQueued);
      }
      throw e;
    }
    if (won.isEmpty()) {
      Futures.await(leave.get());
    }
    return won;
  }
}
