package dev.etcdj.server.cluster.join;

import dev.etcdj.core.consensus.propose.Timers;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/// Holds a request for a copy until a member is disconnected. The streams of a member that has just
/// crashed look open until their read timeout, and a member that is refused exits. Thread-safe.
final class DisconnectWait {
  /// One second more than the default of `--raft-read-timeout`.
  static final long LIMIT_NANOS = 6_000_000_000L;

  /// Further requests are refused at once.
  static final int MAX_WAITING = 16;

  private static final long POLL_NANOS = 100_000_000L;

  private final Timers timers;
  private final Semaphore permits = new Semaphore(MAX_WAITING);

  DisconnectWait(Timers timers) {
    this.timers = timers;
  }

  /// Runs either `admit` or `refuse`, on the caller's thread or on that of the timers.
  void await(BooleanSupplier isDisconnected, Runnable admit, Runnable refuse) {
    poll(timers.nanoTime() + LIMIT_NANOS, isDisconnected, admit, refuse);
  }

  private void poll(
      long deadline, BooleanSupplier isDisconnected, Runnable admit, Runnable refuse) {
    if (isDisconnected.getAsBoolean()) {
      admit.run();
    } else if (timers.nanoTime() - deadline >= 0 || !permits.tryAcquire()) {
      refuse.run();
    } else {
      var _ =
          timers.after(
              POLL_NANOS,
              () -> {
                permits.release();
                poll(deadline, isDisconnected, admit, refuse);
              });
    }
  }
}
