package dev.etcdj.core.consensus.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;

/// Guarantee: frequent tasks keep their rate and share their wake-ups.
class TimersTest {
  private static final long MILLI = 1_000_000;

  private long nanos = -7_777 * MILLI;
  private int runs;
  private final Timers timers = new Timers(() -> nanos, () -> {});

  private void wake(int times) {
    for (int i = 0; i < times; i++) {
      nanos += timers.nanosUntilDue() + MILLI / 10;
      timers.doWork();
    }
  }

  @Test
  void tasksThatBeganAtDifferentTimesRunTogether() {
    for (long period : new long[] {100, 200, 500, 1_000}) {
      nanos += 13 * MILLI;
      timers.every(period * MILLI, () -> runs++);
    }
    wake(40);
    runs = 0;
    long began = nanos;
    wake(10);
    assertEquals(1_000 * MILLI, nanos - began);
    assertEquals(10 + 5 + 2 + 1, runs);
  }

  @Test
  void aPauseIsNotMadeUp() {
    timers.every(100 * MILLI, () -> runs++);
    nanos += 5_000 * MILLI;
    timers.doWork();
    assertFalse(timers.doWork());
    assertEquals(1, runs);
  }
}
