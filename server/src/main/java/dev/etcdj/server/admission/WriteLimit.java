package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// Adapts the number of proposals that may be pending before writes are refused, so that an
/// overload shows as refusals and not as a queue that grows.
///
/// Normally the limit is as many of this member's proposals as were applied in a second, and at
/// least a [#BURST]. When proposals have waited for more than half a second in two sweeps, it drops
/// to those of half a second. Once the wait is short again it rises by a quarter in each sweep: the
/// clients that were refused would fill a higher limit at once. While nothing is applied, as during
/// an election, the limit does not drop.
@OwnedBy("timers")
final class WriteLimit {
  /// This many pending writes are never refused, however slow the disk is.
  static final int MINIMUM = 128;

  /// This many writes at once are accepted while there is no overload.
  static final int BURST = 8192;

  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long LONG_WAIT_NANOS = SECOND_NANOS / 2;
  private static final long SHORT_WAIT_NANOS = SECOND_NANOS / 4;
  private static final int SLOW_SWEEPS = 2;

  private final int capacity;
  private long appliedTotal;
  private long appliedPerSweep;
  private int slowSweeps;

  // Read by every thread that admits a write.
  private volatile int maxPending;

  /// @param capacity the highest limit
  WriteLimit(int capacity) {
    this.capacity = capacity;
    this.maxPending = Math.min(BURST, capacity);
  }

  /// Any thread.
  int maxPending() {
    return maxPending;
  }

  /// Takes the state at a sweep.
  void update(long nowApplied, long oldestWaitNanos) {
    long applied = nowApplied - appliedTotal;
    appliedTotal = nowApplied;
    if (applied > 0) {
      // The rate shows the cluster's capacity only while proposals wait. Even then the estimate
      // falls slowly, because a single sweep may include a pause.
      long known = oldestWaitNanos < SHORT_WAIT_NANOS ? appliedPerSweep : appliedPerSweep * 7 / 8;
      appliedPerSweep = Math.max(applied, known);
    }
    if (oldestWaitNanos < SHORT_WAIT_NANOS) {
      slowSweeps = 0;
    } else if (oldestWaitNanos > LONG_WAIT_NANOS && applied > 0) {
      slowSweeps = Math.min(slowSweeps + 1, SLOW_SWEEPS);
    }
    maxPending =
        slowSweeps < SLOW_SWEEPS
            ? Math.min(appliedIn(SECOND_NANOS, BURST), maxPending + maxPending / 4)
            : appliedIn(LONG_WAIT_NANOS, MINIMUM);
  }

  private int appliedIn(long nanos, int atLeast) {
    long entries = appliedPerSweep * nanos / Admission.SWEEP_NANOS;
    return Math.clamp(entries, Math.min(atLeast, capacity), capacity);
  }
}
