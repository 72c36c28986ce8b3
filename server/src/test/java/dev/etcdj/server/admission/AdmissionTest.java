package dev.etcdj.server.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.status.EtcdException;
import org.junit.jupiter.api.Test;

/// Guarantee: each limit on calls and their memory refuses at its bound and under its own reason,
/// and no class of calls and no connection takes all slots.
class AdmissionTest {
  private final ConnectionCalls connection = new ConnectionCalls();
  private final Admission admission = admission(false);

  private static Admission admission(boolean revokesFirst) {
    return new Admission(
        new Admission.Limits(1_024, 100_000, 100_000, 1_000, 100_000, 100_000, 5_000),
        revokesFirst,
        new Admission.Load(() -> 0, () -> 0, _ -> {}),
        new Admission.Clock(() -> 0, (_, _) -> {}));
  }

  /// The label under which `attempt` was refused, or "admitted".
  private String outcome(Runnable attempt) {
    try {
      attempt.run();
      return "admitted";
    } catch (OverloadedException refusal) {
      long counted = admission.refusedTotal(refusal.reason);
      EtcdException sent = admission.record(admission.record(refusal));
      assertEquals("etcdserver: too many requests", sent.text());
      assertEquals(counted + 1, admission.refusedTotal(refusal.reason));
      return refusal.reason.label();
    }
  }

  private int openUntilRefused(RequestClass requestClass, ConnectionCalls client) {
    int opened = 0;
    while (outcome(() -> admission.acquire(requestClass, client)).equals("admitted")) {
      opened++;
    }
    return opened;
  }

  /// Of 1,024 slots, 768 are shared and 64 are reserved for each class.
  @Test
  void noClassAndNoConnectionTakesAllSlots() {
    Permit first = admission.acquire(RequestClass.WRITE, connection);
    assertEquals(767 + 4, openUntilRefused(RequestClass.WRITE, connection));
    assertEquals(4, openUntilRefused(RequestClass.READ, connection));
    for (int i = 0; i < 25; i++) {
      assertTrue(openUntilRefused(RequestClass.WRITE, new ConnectionCalls()) > 0);
    }
    first.release();
    first.release();
    assertEquals(1, openUntilRefused(RequestClass.WRITE, connection));
  }

  @Test
  void aRequestMayGrowBeyondItsShareOnlyWhileItIsAlone() {
    Permit first = admission.acquire(RequestClass.WRITE, connection);
    Permit second = admission.acquire(RequestClass.WRITE, connection);
    first.reserveRequestHeap(60_000);
    first.reserveRequestHeap(60_000);
    assertEquals("request_memory", outcome(() -> second.reserveRequestHeap(1)));
    first.release();
    assertEquals("admitted", outcome(() -> second.reserveRequestHeap(100_000)));

    admission.requests().begin(100_001);
    assertEquals("request_memory", outcome(() -> admission.checkRequest(10_000)));
    assertEquals("admitted", outcome(() -> admission.checkRequest(10)));
  }

  /// KV-24.
  @Test
  void repairsNeedNoWindowAndRevocationsOnlyWithoutPriority() {
    Permit control = admission.acquire(RequestClass.CONTROL, connection);
    assertTrue(admission.needsWindow(admission.acquire(RequestClass.WRITE, connection), false));
    assertFalse(admission.needsWindow(control, false));
    assertTrue(admission.needsWindow(control, true));
    assertFalse(admission(true).needsWindow(control, true));
  }

  @Test
  void maintenanceTasksHaveLimitsOfTheirOwn() {
    admission.begin(MaintenanceTask.HASH);
    assertEquals("maintenance", outcome(() -> admission.begin(MaintenanceTask.HASH)));
    assertEquals("admitted", outcome(() -> admission.begin(MaintenanceTask.BACKUP)));
    admission.end(MaintenanceTask.HASH);
    assertEquals("admitted", outcome(() -> admission.begin(MaintenanceTask.HASH)));
  }
}
