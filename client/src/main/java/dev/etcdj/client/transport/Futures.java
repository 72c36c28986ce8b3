package dev.etcdj.client.transport;

import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/// Waits for the client's futures. Waiting parks the thread and holds no lock, so it suits virtual
/// threads.
///
/// ```java
/// CompletableFuture<GetResponse> pending = client.kv().get(key);
/// GetResponse response = Futures.await(pending);
/// ```
public final class Futures {
  private Futures() {}

  /// Waits for a result. A result that arrives together with an interrupt is returned, and the
  /// thread stays interrupted.
  ///
  /// @throws EtcdException the future's failure, with the stack trace of the caller
  /// @throws InterruptedException after cancelling the future; the outcome of a write is unknown
  /// @throws IllegalStateException on one of the client's own threads, where waiting would deadlock
  public static <T> T await(CompletableFuture<T> future) throws InterruptedException {
    completes(future, Long.MAX_VALUE);
    return result(future);
  }

  /// Waits as [#await(CompletableFuture)] does, for a limited time.
  ///
  /// @return empty after the timeout, which also cancels the future
  public static <T> Optional<T> await(CompletableFuture<T> future, Duration timeout)
      throws InterruptedException {
    return completes(future, TimeUnit.NANOSECONDS.convert(timeout))
        ? Optional.of(result(future))
        : Optional.empty();
  }

  private static boolean completes(CompletableFuture<?> future, long nanos)
      throws InterruptedException {
    if (Thread.currentThread().getName().startsWith(SharedEventLoops.NAME) && abandon(future)) {
      throw new IllegalStateException(
          "a callback of the client must not block: continue with an Async method of the future");
    }
    try {
      future.get(nanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException e) {
      return true;
    } catch (TimeoutException e) {
      return !abandon(future);
    } catch (InterruptedException e) {
      if (abandon(future)) {
        throw e;
      }
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /// Returns false if the future has completed first. A shared future ignores the cancellation.
  private static boolean abandon(CompletableFuture<?> future) {
    return future.cancel(false) || !future.isDone();
  }

  private static <T> T result(CompletableFuture<T> done) {
    if (!done.isCompletedExceptionally()) {
      return done.resultNow();
    }
    throw switch (done.exceptionNow()) {
      case UnknownOutcomeException unknown -> new UnknownOutcomeException(unknown);
      case EtcdException refused -> new EtcdException(refused);
      case RuntimeException other -> other;
      case Throwable other -> new CompletionException(other);
    };
  }

  /// Converts the result of `source` to a resource. If the returned future has been cancelled by
  /// then, the resource is passed to `release`, so that it does not leak.
  public static <S, T> CompletableFuture<T> acquire(
      CompletableFuture<S> source, Function<S, T> open, Consumer<T> release) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var unused =
        source
            .thenApply(open)
            .whenComplete(
                (resource, error) -> {
                  if (error != null) {
                    result.completeExceptionally(error);
                  } else if (!result.complete(resource)) {
                    release.accept(resource);
                  }
                });
    return result;
  }
}
