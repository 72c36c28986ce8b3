package dev.etcdj.server.admission;

import static dev.etcdj.server.admission.memory.MemoryBudget.CALL_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.refusal.OverloadedException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.admission.memory.SizeLimits;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: one client may use most of the pool. When it is empty, the largest holder pays.
class AdmissionTest {
  private final ConnectionCalls connection = new ConnectionCalls();
  private final Admission admission = admission(false);

  private static Admission admission(boolean revokesFirst) {
    return new Admission(
        new Admission.Limits(
            new MemoryPool(1_024 * CALL_BYTES, 1 << 20), 1_000, 5_000, SizeLimits.NONE),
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
      long counted = admission.refusedTotal(refusal.reason());
      EtcdException sent = admission.record(admission.record(refusal));
      assertEquals("etcdserver: too many requests", sent.text());
      assertEquals(counted + 1, admission.refusedTotal(refusal.reason()));
      return refusal.reason().label();
    }
  }

  /// A call that stays open until it has to pay.
  private final class Call implements Account.Owner {
    final Account account;

    Call(RequestClass requestClass, ConnectionCalls client) {
      account = admission.acquire(requestClass, client, Runnable::run, this);
    }

    @Override
    public long shed(long bytes) {
      account.close();
      return CALL_BYTES;
    }
  }

  private List<Call> openUntilRefused(RequestClass requestClass, ConnectionCalls client) {
    List<Call> opened = new ArrayList<>();
    String outcome;
    do {
      outcome = outcome(() -> opened.add(new Call(requestClass, client)));
    } while (outcome.equals("admitted"));
    assertEquals("open_calls", outcome);
    return opened;
  }

  private static long stillOpen(List<Call> calls) {
    return calls.stream().filter(call -> call.account.bytes() > 0).count();
  }

  @Test
  void theLargestHolderGivesUpItsNewestCallsUntilBothHaveTheSame() {
    List<Call> first = openUntilRefused(RequestClass.WATCH, connection);
    assertEquals(896, first.size());
    List<Call> second = openUntilRefused(RequestClass.WATCH, new ConnectionCalls());
    assertEquals(447, stillOpen(second));
    assertEquals(449, stillOpen(first));
    assertEquals(449, stillOpen(first.subList(0, 449)));
    first.forEach(call -> call.account.close());
    second.forEach(call -> call.account.close());
    assertEquals(0, admission.pool().heldBytes(Use.CALLS));
  }

  @Test
  void aLargeDebtIsPaidInFullByTheNewestCalls() {
    Call writer = new Call(RequestClass.WRITE, connection);
    var _ = new Call(RequestClass.WRITE, connection);
    List<Call> watches = openUntilRefused(RequestClass.WATCH, connection);
    var _ = writer.account.tryAdd(300L * CALL_BYTES);
    int kept = watches.size() - 300;
    assertEquals(kept, stillOpen(watches));
    assertEquals(kept, stillOpen(watches.subList(0, kept)));
  }

  @Test
  void aFloodOfReadsCostsItsConnectionNoOtherCall() {
    Call watch = new Call(RequestClass.WATCH, connection);
    var _ = openUntilRefused(RequestClass.READ, connection);
    for (int i = 0; i < 100; i++) {
      assertEquals("admitted", outcome(() -> new Call(RequestClass.CONTROL, connection)));
    }
    assertEquals(CALL_BYTES, watch.account.bytes());
  }

  @Test
  void manySmallHoldersOfOneClassPayForAnother() {
    for (int i = 0; i < 2_000; i++) {
      var _ = outcome(() -> new Call(RequestClass.WATCH, new ConnectionCalls()));
    }
    assertTrue(openUntilRefused(RequestClass.WRITE, connection).size() > 400);
  }

  @Test
  void aRequestMayExceedThePoolOnlyOnceAndWhileItIsAlone() {
    Account first = new Call(RequestClass.WRITE, connection).account;
    Account second = new Call(RequestClass.WRITE, connection).account;
    assertFalse(first.tryAdd(4 << 20));
    second.close();
    assertTrue(first.tryAdd(4 << 20));
    assertFalse(first.tryAdd(1));
    assertEquals("admitted", outcome(() -> new Call(RequestClass.CONTROL, connection)));
  }

  /// KV-24.
  @Test
  void repairsNeedNoWindowAndRevocationsOnlyWithoutPriority() {
    Account control = new Call(RequestClass.CONTROL, connection).account;
    assertTrue(admission.needsWindow(new Call(RequestClass.WRITE, connection).account, false));
    assertFalse(admission.needsWindow(control, false));
    assertTrue(admission.needsWindow(control, true));
    assertFalse(admission(true).needsWindow(control, true));
  }
}
