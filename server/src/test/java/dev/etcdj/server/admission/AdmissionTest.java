package dev.etcdj.server.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Guarantee: each limit refuses or delays at its bound, under its own reason, and leaves room for
/// light clients and for requests that free something. Source: KV-24.
class AdmissionTest {
  private static final long MILLI = 1_000_000;

  private final Load load = new Load();
  private final Queue<Runnable> polls = new ArrayDeque<>();
  private final List<String> outcomes = new ArrayList<>();
  private final ConnectionCalls busy = ConnectionCalls.ofUnknownLoad();
  private long nanos;
  private long backlogNanos;
  private Admission admission = admission(100_000, false);

  private static final class Load implements ProposalLoad {
    int pending;
    long oldestWaitNanos;
    long appliedProposals;
    long unappliedEntries;
    long applyNanosPerEntry;
    double raftQueueUsage;

    @Override
    public int pending() {
      return pending;
    }

    @Override
    public int capacity() {
      return 1 << 16;
    }

    @Override
    public long oldestWaitNanos() {
      return oldestWaitNanos;
    }

    @Override
    public long appliedProposals() {
      return appliedProposals;
    }

    @Override
    public long unappliedEntries() {
      return unappliedEntries;
    }

    @Override
    public long applyNanosPerEntry() {
      return applyNanosPerEntry;
    }

    @Override
    public double raftQueueUsage() {
      return raftQueueUsage;
    }
  }

  private Admission admission(int openCalls, boolean revokesFirst) {
    return new Admission(
        new Admission.Limits(openCalls, 100_000, 100_000, 1_000, 100_000, 100_000, 5_000),
        revokesFirst,
        7_000 * MILLI,
        load,
        () -> backlogNanos,
        new Admission.Clock(() -> nanos, (_, task) -> polls.add(task)));
  }

  @Test
  void aConnectionIsLightWhileItKeepsToEightCalls() {
    ConnectionCalls client = new ConnectionCalls();
    List<Permit> burst = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      assertTrue(client.isLightClient());
      burst.add(admission.acquire(RequestClass.WATCH, client));
      burst.getLast().releaseSlot();
    }
    burst.forEach(Permit::release);
    for (int i = 0; i < 16; i++) {
      assertFalse(client.isLightClient());
      admission.acquire(RequestClass.WRITE, client).release();
    }
    assertTrue(client.isLightClient());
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

  private String propose(RequestClass requestClass, ConnectionCalls client, boolean revoke) {
    Permit permit = admission.acquireNested(requestClass, client);
    return outcome(() -> admission.checkProposal(permit, revoke));
  }

  /// A write of a busy client, a write of a light client, and a revoke.
  private List<String> proposals() {
    return List.of(
        propose(RequestClass.WRITE, busy, false),
        propose(RequestClass.WRITE, new ConnectionCalls(), false),
        propose(RequestClass.CONTROL, busy, true));
  }

  private int openUntilRefused(RequestClass requestClass, boolean light) {
    int opened = 0;
    while (outcome(() -> admission.acquire(requestClass, light ? new ConnectionCalls() : busy))
        .equals("admitted")) {
      opened++;
    }
    return opened;
  }

  /// Of 64 slots, 48 are shared and 4 are reserved for each class.
  @Test
  void noClassTakesAllSlots() {
    admission = admission(64, false);
    ConnectionCalls known = new ConnectionCalls();
    for (int i = 0; i < 16; i++) {
      admission.acquire(RequestClass.WRITE, known).release();
    }
    Permit first = admission.acquire(RequestClass.WRITE, busy);
    assertEquals(47 + 2, openUntilRefused(RequestClass.WRITE, false));
    assertEquals(1, openUntilRefused(RequestClass.WRITE, true));
    assertEquals("admitted", outcome(() -> admission.acquire(RequestClass.WRITE, known)));
    assertEquals(3, openUntilRefused(RequestClass.READ, true));
    first.release();
    first.release();
    assertEquals(1, openUntilRefused(RequestClass.READ, false));
    assertEquals(4, admission.refusedTotal(RefusalReason.OPEN_CALLS));
  }

  @Test
  void aRequestMayGrowBeyondItsShareOnlyWhileItIsAlone() {
    Permit first = admission.acquire(RequestClass.WRITE, busy);
    Permit second = admission.acquire(RequestClass.WRITE, busy);
    first.reserveRequestHeap(60_000);
    first.reserveRequestHeap(60_000);
    assertEquals("request_memory", outcome(() -> admission.checkRequest(second, 10, 1)));
    first.release();
    assertEquals("admitted", outcome(() -> admission.checkRequest(second, 10, 100_000)));

    admission.requests().begin(100_001);
    assertEquals("request_memory", outcome(() -> admission.checkRequest(second, 10_000, 0)));
    assertEquals("admitted", outcome(() -> admission.checkRequest(second, 10, 0)));
  }

  @Test
  void theApplyBacklogRefusesBusyClientsFirst() {
    load.unappliedEntries = 4_375;
    assertEquals(List.of("admitted", "admitted", "admitted"), proposals());
    load.unappliedEntries = 4_376;
    assertEquals(List.of("apply_backlog", "admitted", "admitted"), proposals());
    load.unappliedEntries = 5_001;
    assertEquals(List.of("apply_backlog", "apply_backlog", "apply_backlog"), proposals());

    admission = admission(1_000, true);
    load.unappliedEntries = 10_000;
    assertEquals(List.of("apply_backlog", "apply_backlog", "admitted"), proposals());
    load.unappliedEntries = 10_001;
    assertEquals("apply_backlog", proposals().getLast());
  }

  @Test
  void writesThatAreSlowToApplyAreRefusedFromEveryClient() {
    load.applyNanosPerEntry = 10 * MILLI;
    load.pending = 100;
    assertEquals(List.of("admitted", "admitted", "admitted"), proposals());
    load.pending = 101;
    assertEquals(List.of("apply_backlog", "apply_backlog", "admitted"), proposals());
  }

  @Test
  void busyClientsLeaveAnEighthOfRaftsQueue() {
    load.raftQueueUsage = 0.875;
    assertEquals(List.of("raft_queue", "admitted", "admitted"), proposals());
  }

  private void sweep(long applied, long oldestWaitMillis) {
    load.appliedProposals += applied;
    load.oldestWaitNanos = oldestWaitMillis * MILLI;
    admission.sweep();
  }

  private void assertWriteLimit(int expected) {
    load.pending = expected - 1;
    assertEquals("admitted", proposals().getFirst());
    load.pending = expected;
    assertEquals(List.of("proposal_backlog", "admitted", "admitted"), proposals());
  }

  @Test
  void theWriteLimitFollowsWhatTheClusterApplies() {
    assertWriteLimit(WriteLimit.BURST);
    for (int i = 0; i < 10; i++) {
      sweep(0, 5_000);
    }
    assertWriteLimit(WriteLimit.BURST);

    sweep(2_000, 600);
    assertWriteLimit(10_000);
    sweep(2_000, 600);
    assertWriteLimit(5_000);
    for (int i = 0; i < 50; i++) {
      sweep(1, 600);
    }
    assertWriteLimit(WriteLimit.MINIMUM);
    sweep(1, 100);
    assertWriteLimit(160);
    for (int i = 0; i < 18; i++) {
      sweep(1, 100);
    }
    assertWriteLimit(WriteLimit.BURST);
  }

  @Test
  void pendingWritesTakeAtMostAQuarterOfTheSlots() {
    admission = admission(10_000, false);
    assertWriteLimit(2_500);
  }

  private Permit write(String name, RequestClass requestClass, ConnectionCalls client) {
    Permit permit = admission.acquireNested(requestClass, client);
    Waiter waiter =
        new Waiter() {
          @Override
          public void granted() {
            assertTrue(admission.awaitWatchers(permit, this), "delayed twice");
            outcomes.add(name);
          }

          @Override
          public void failed(EtcdException why) {
            outcomes.add(name + " " + ((OverloadedException) why).reason.label());
          }
        };
    if (admission.awaitWatchers(permit, waiter)) {
      outcomes.add(name);
    }
    return permit;
  }

  @Test
  void delayedWritesResumeInOrderAndInGrowingBatches() {
    backlogNanos = Admission.MAX_WATCH_BACKLOG_NANOS + 1;
    List<String> names = IntStream.range(0, 200).mapToObj(String::valueOf).toList();
    names.forEach(name -> write(name, RequestClass.WRITE, busy));
    write("cancelled", RequestClass.WRITE, busy).release();
    polls.remove().run();
    assertEquals(List.of(), outcomes);

    backlogNanos = 0;
    write("last", RequestClass.WRITE, busy);
    polls.remove().run();
    assertEquals(names.subList(0, 32), outcomes);
    polls.remove().run();
    assertEquals(names.subList(0, 96), outcomes);
    polls.remove().run();
    assertEquals("last", outcomes.removeLast());
    assertEquals(names, outcomes);
    assertEquals(0, polls.size());
    assertEquals(202, admission.delayedTotal());
  }

  @Test
  void aLastingBacklogRefusesBusyClientsAndOnlySlowsLightOnes() {
    backlogNanos = Admission.MAX_WATCH_BACKLOG_NANOS + 1;
    write("busy", RequestClass.WRITE, busy);
    write("light", RequestClass.WRITE, new ConnectionCalls());
    write("revoke", RequestClass.CONTROL, busy);
    assertEquals(List.of("revoke"), outcomes);
    nanos += WatchThrottle.MAX_DELAY_NANOS;
    polls.remove().run();
    assertEquals(List.of("revoke", "light", "busy watch_backlog"), outcomes);
  }

  @Test
  void afterALongBacklogOnlyBusyClientsKeepToARate() {
    // Nothing was applied, so the rate is the lowest: one write in 50 ms.
    backlogNanos = WriteRate.LONG_BACKLOG_NANOS + 1;
    admission.sweep();
    backlogNanos = 0;
    List.of("a", "b", "c", "d", "e", "f").forEach(name -> write(name, RequestClass.WRITE, busy));
    write("light", RequestClass.WRITE, new ConnectionCalls());
    polls.remove().run();
    assertEquals(List.of("light"), outcomes);

    nanos += 100 * MILLI;
    polls.remove().run();
    assertEquals(List.of("light", "a", "b"), outcomes);

    nanos += 150 * MILLI;
    polls.remove().run();
    assertEquals(List.of("light", "a", "b", "c", "d", "e", "f watch_backlog"), outcomes);
    assertEquals(0, polls.size());
  }

  @Test
  void aFullQueueOfDelayedWritesRefusesBusyClientsAtOnce() {
    backlogNanos = Admission.MAX_WATCH_BACKLOG_NANOS + 1;
    for (int i = 0; i < WatchThrottle.MAX_DELAYED; i++) {
      assertEquals("admitted", outcome(() -> write("", RequestClass.WRITE, busy)));
    }
    assertEquals("watch_backlog", outcome(() -> write("", RequestClass.WRITE, busy)));
    assertEquals("admitted", outcome(() -> write("", RequestClass.WRITE, new ConnectionCalls())));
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
