package dev.etcdj.client.concurrency;

import dev.etcdj.client.kv.Kv;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Software transactional memory: runs code that reads and writes keys as one serializable
/// transaction. The code reads one revision, and its writes are committed only if nothing that it
/// read has changed. Otherwise it runs again, so it must have no side effects.
///
/// ```java
/// client.stm().run(txn -> {
///   ByteString job = txn.get(waiting).orElseThrow();
///   txn.delete(waiting);
///   txn.put(running, job);
///   return job;
/// });
/// ```
///
/// Thread: safe.
public final class Stm {
  private static final int DEFAULT_ATTEMPTS = 100;
  private static final int MAX_PAUSE_DOUBLINGS = 7;

  private final Kv kv;
  private final int maxAttempts;

  /// The body of a transaction. An exception aborts the transaction without writing.
  @FunctionalInterface
  public interface Body<T extends @Nullable Object> {
    /// Reads and writes through `txn`; the result of the run that commits goes to the caller.
    T apply(StmTransaction txn) throws InterruptedException;
  }

  /// Creates an STM on `kv`. Applications use `Client.stm`.
  public Stm(Kv kv) {
    this(kv, DEFAULT_ATTEMPTS);
  }

  private Stm(Kv kv, int maxAttempts) {
    this.kv = kv;
    this.maxAttempts = maxAttempts;
  }

  /// Changes the maximum number of attempts: at least 1, and 100 by default.
  public Stm withMaxAttempts(int value) {
    if (value < 1) {
      throw new IllegalArgumentException("maxAttempts " + value);
    }
    return new Stm(kv, value);
  }

  /// Runs `body` on this thread until it commits.
  ///
  /// @throws EtcdException with ABORTED when every attempt had a conflict; as
  ///     `UnknownOutcomeException` when a commit may have been applied, which is never retried
  public <T extends @Nullable Object> T run(Body<T> body) throws InterruptedException {
    for (int attempt = 0; attempt < maxAttempts; attempt++) {
      if (attempt > 0) {
        // A random pause lets one of those who conflict finish.
        Thread.sleep(
            ThreadLocalRandom.current().nextLong(1L << Math.min(attempt, MAX_PAUSE_DOUBLINGS)));
      }
      StmTransaction txn = new StmTransaction(kv);
      try {
        T result = body.apply(txn);
        if (txn.commit()) {
          return result;
        }
      } catch (EtcdException e) {
        if (!e.text().equals(RpcError.COMPACTED.text())) {
          throw e;
        }
      }
    }
    throw new EtcdException(
        RpcError.Code.ABORTED, "stm: a conflict in each of " + maxAttempts + " attempts");
  }

  /// Calls [#run] on a virtual thread. Cancelling the future interrupts it.
  public <T extends @Nullable Object> CompletableFuture<T> runAsync(Body<T> body) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread thread =
        Thread.ofVirtual()
            .name("etcd-stm")
            .start(
                () -> {
                  try {
                    result.complete(run(body));
                  } catch (InterruptedException | RuntimeException | Error e) {
                    result.completeExceptionally(e);
                  }
                });
    var unused =
        result.whenComplete(
            (value, error) -> {
              if (result.isCancelled()) {
                thread.interrupt();
              }
            });
    return result;
  }
}
