package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.LongSupplier;

/// Limits the writes per second for ten seconds after a long watch backlog. Without a limit, the
/// member accepts all that its clients offer as soon as the backlog ends, and those writes cause a
/// longer one before their first event is late.
///
/// The limit is a token bucket whose rate changes much like TCP's congestion window. It begins
/// below the recent rate of writes and falls while there is a backlog. Without a backlog it
/// rises, slowly at first, and ends after [#RECOVERY_SWEEPS].
///
/// Thread-safe.
final class WriteRate {
  /// A longer backlog starts the limit. [WatchThrottle]'s delay is enough for a shorter one, and
  /// refuses fewer writes.
  static final long LONG_BACKLOG_NANOS = 1_000_000_000L;

  /// Once there is a limit, a longer backlog lowers it.
  static final long DECREASE_BACKLOG_NANOS = 250_000_000L;

  /// The limit ends after this many sweeps without a backlog.
  static final int RECOVERY_SWEEPS = 50;

  /// A lower rate needs about this many sweeps to show in the backlog of all members.
  private static final int SWEEPS_PER_DECREASE = 3;

  private static final double MIN_WRITES_PER_SWEEP = 4;
  private static final double DECREASE = 0.7;

  /// After a decrease, the rate is at most this part of the recent rate of applied writes.
  private static final double PART_OF_APPLIED = 0.9;

  /// The n-th sweep without a backlog raises the rate by n times this part.
  private static final double INCREASE = 0.005;

  /// The weight of the last sweep in the moving average of applied writes.
  private static final double SMOOTHING = 0.2;

  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private long appliedTotal;

  @GuardedBy("this")
  private double appliedPerSweep;

  /// The rate, and also the size of the bucket.
  @GuardedBy("this")
  private double writesPerSweep;

  @GuardedBy("this")
  private double tokens;

  @GuardedBy("this")
  private long refilledNanos;

  @GuardedBy("this")
  private int sweepsWithoutBacklog;

  @GuardedBy("this")
  private int sweepsUntilDecrease;

  // Written under the lock. While it is false, a write takes no lock.
  private volatile boolean limited;

  WriteRate(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  boolean isLimited() {
    return limited;
  }

  /// @return whether one more write may begin now
  boolean tryAcquire() {
    return !limited || takeToken();
  }

  private synchronized boolean takeToken() {
    long now = nanoClock.getAsLong();
    double added = writesPerSweep * (now - refilledNanos) / Admission.SWEEP_NANOS;
    tokens = Math.min(tokens + added, writesPerSweep);
    refilledNanos = now;
    if (tokens < 1) {
      return false;
    }
    tokens--;
    return true;
  }

  /// Takes the state at a sweep.
  ///
  /// @param nowApplied how many of this member's own proposals have been applied
  synchronized void update(long nowApplied, long backlogNanos) {
    boolean delayed = backlogNanos > Admission.MAX_WATCH_BACKLOG_NANOS;
    // While writes are delayed, the number that is applied says nothing about the capacity.
    if (!delayed) {
      appliedPerSweep += SMOOTHING * (nowApplied - appliedTotal - appliedPerSweep);
    }
    appliedTotal = nowApplied;
    sweepsUntilDecrease = Math.max(0, sweepsUntilDecrease - 1);
    long tolerated = limited ? DECREASE_BACKLOG_NANOS : LONG_BACKLOG_NANOS;
    if (backlogNanos > tolerated && sweepsUntilDecrease == 0) {
      decrease();
    } else if (limited && !delayed) {
      sweepsWithoutBacklog++;
      writesPerSweep *= 1 + INCREASE * sweepsWithoutBacklog;
      limited = sweepsWithoutBacklog < RECOVERY_SWEEPS;
    }
  }

  @GuardedBy("this")
  private void decrease() {
    double rate = limited ? DECREASE * writesPerSweep : Double.MAX_VALUE;
    rate = Math.min(rate, PART_OF_APPLIED * appliedPerSweep);
    writesPerSweep = Math.max(rate, MIN_WRITES_PER_SWEEP);
    tokens = 0;
    refilledNanos = nanoClock.getAsLong();
    sweepsWithoutBacklog = 0;
    sweepsUntilDecrease = SWEEPS_PER_DECREASE;
    limited = true;
  }
}
