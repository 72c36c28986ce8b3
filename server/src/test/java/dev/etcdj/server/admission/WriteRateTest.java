package dev.etcdj.server.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/// Guarantee: a long watch backlog limits the rate of writes, and the limit ends without one.
class WriteRateTest {
  private static final long LONG = WriteRate.LONG_BACKLOG_NANOS + 1;
  private static final int UNLIMITED = 1_000_000;

  private long nanos;
  private long applied;
  private final WriteRate rate = new WriteRate(() -> nanos);

  private void sweeps(int count, int appliedPerSweep, long backlogNanos) {
    for (int i = 0; i < count; i++) {
      applied += appliedPerSweep;
      rate.update(applied, backlogNanos);
    }
  }

  /// How many writes may begin at once after `idleNanos` without any.
  private int admittedAfter(long idleNanos) {
    nanos += idleNanos;
    int admitted = 0;
    while (admitted < UNLIMITED && rate.tryAcquire()) {
      admitted++;
    }
    return admitted;
  }

  private void assertWritesPerSweep(int expected) {
    assertEquals(expected, admittedAfter(Admission.SWEEP_NANOS), 1);
  }

  /// Leaves a rate of 900 writes per sweep.
  private void beginBacklog() {
    sweeps(100, 1_000, 0);
    sweeps(4, 0, WriteRate.LONG_BACKLOG_NANOS);
    sweeps(1, 0, LONG);
  }

  @Test
  void aShortBacklogSetsNoLimit() {
    sweeps(100, 1_000, WriteRate.LONG_BACKLOG_NANOS);
    assertWritesPerSweep(UNLIMITED);
  }

  @Test
  void tokensAccrueWithTimeUpToThoseOfOneSweep() {
    beginBacklog();
    assertEquals(0, admittedAfter(0));
    assertEquals(90, admittedAfter(Admission.SWEEP_NANOS / 10), 1);
    assertEquals(900, admittedAfter(10 * Admission.SWEEP_NANOS), 1);
  }

  @Test
  void aLastingBacklogLowersTheRateEveryThirdSweepDownToAMinimum() {
    beginBacklog();
    sweeps(2, 0, LONG);
    assertWritesPerSweep(900);
    sweeps(1, 0, WriteRate.DECREASE_BACKLOG_NANOS + 1);
    assertWritesPerSweep(630);
    sweeps(100, 0, LONG);
    assertEquals(4, admittedAfter(Admission.SWEEP_NANOS));
  }

  @Test
  void theRateRisesOnlyWithoutABacklog() {
    beginBacklog();
    sweeps(100, 900, Admission.MAX_WATCH_BACKLOG_NANOS + 1);
    assertWritesPerSweep(900);
    sweeps(10, 900, 0);
    assertWritesPerSweep(1_179);
  }

  @Test
  void theLimitEndsAfterTheRecovery() {
    sweeps(1, 0, LONG);
    sweeps(WriteRate.RECOVERY_SWEEPS - 1, 0, 0);
    assertWritesPerSweep(1_165);
    sweeps(1, 0, 0);
    assertWritesPerSweep(UNLIMITED);
  }

  @Test
  void aNewBacklogIgnoresARateThatTheClientsDidNotUse() {
    beginBacklog();
    sweeps(40, 100, 0);
    sweeps(1, 100, LONG);
    assertWritesPerSweep(90);
  }
}
