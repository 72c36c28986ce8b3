package dev.etcdj.server.api.concurrency;

import java.util.concurrent.CompletableFuture;

/// An answer that may be long in coming, and the way to give it up.
///
/// @param cancel nobody waits any more. Does nothing once there is an answer
public record Pending<R>(CompletableFuture<R> answer, Runnable cancel) {
  /// The answer of who waits in a queue. Whoever is cancelled leaves it.
  ///
  /// @param leavesWhenFailed whether other failures do the same
  static <R> Pending<R> of(
      Contender contender, CompletableFuture<R> answer, boolean leavesWhenFailed) {
    CompletableFuture<R> kept =
        answer.thenCompose(
            reply ->
                contender.isCancelled()
                    ? CompletableFuture.failedFuture(Contender.cancellation())
                    : CompletableFuture.completedFuture(reply));
    return new Pending<>(
        kept.exceptionallyCompose(
            failure ->
                leavesWhenFailed || contender.isCancelled()
                    ? contender.leaveAndFail(failure)
                    : kept),
        () -> {
          if (!kept.isDone()) {
            contender.cancel();
          }
        });
  }
}
