package dev.etcdj.server.config.hosts;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Paces the attempts of a starting member at something that may not be there yet. One thread.
public final class Retries {
  private final Duration pause;
  private final CompletableFuture<Boolean> expired;

  /// @param limit from now; no attempt begins later
  /// @param pause before each further attempt
  public Retries(Duration limit, Duration pause) {
    this.pause = pause;
    this.expired =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Blocks for the pause.
  ///
  /// @return false when the time is up or the thread is interrupted
  public boolean awaitNext() {
    return !Thread.currentThread().isInterrupted()
        && !expired.copy().completeOnTimeout(false, pause.toNanos(), TimeUnit.NANOSECONDS).join();
  }
}
