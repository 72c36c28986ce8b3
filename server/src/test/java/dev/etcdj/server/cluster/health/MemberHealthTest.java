package dev.etcdj.server.cluster.health;

import static dev.etcdj.core.statemachine.apply.Machine.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.admission.Shedding;
import dev.etcdj.server.cluster.health.HealthCluster.Node;
import dev.etcdj.server.cluster.health.HealthCluster.Program;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that cannot serve sheds its clients exactly while another voter is better
/// off. One that is only busy never does, and neither does one whose stall may still pass.
///
/// Method: see [HealthCluster].
class MemberHealthTest {
  private static final String FULL = "the disk is full";

  private final HealthCluster cluster = new HealthCluster();
  private final Node one = cluster.node(1);
  private final Node two = cluster.node(2);
  private final Node three = cluster.node(3);
  private final List<Node> voters = List.of(one, two, three);

  @BeforeEach
  void meet() {
    cluster.pass(1);
  }

  /// Lets time pass, and returns the members that shed their clients then.
  private List<Integer> sheddingAfter(double seconds) {
    cluster.pass(seconds);
    return voters.stream().filter(node -> node.health.shedsClients()).map(node -> node.id).toList();
  }

  /// Such a member would refuse, by its own limit, an addition that the others apply.
  @Test
  void noLearnerIsLeftUncountedBesideAnotherProgram() {
    for (Program program : List.of(Program.CURRENT, Program.ETCD, Program.DOWN)) {
      HealthCluster mixed = new HealthCluster();
      mixed.node(2).program = program;
      mixed.node(4).program = Program.DOWN;
      mixed.pass(1);
      int expected = program == Program.CURRENT ? 2 : 1;
      assertEquals(expected, mixed.node(1).health.learnerLimit(1), program.name());
    }
  }

  @Test
  void aPlainLearnerCountsAgainstTheLimit() {
    HealthCluster plain = new HealthCluster();
    assertFalse(plain.node(1).health.isPlainLearner(4), "it may still turn out to be a replica");
    plain.pass(1);
    assertTrue(plain.node(1).health.isPlainLearner(4));
    assertEquals(1, plain.node(1).health.learnerLimit(1));
  }

  @Test
  void healthyMembersAskEachOtherEveryTwoSeconds() {
    cluster.calls = 0;
    assertEquals(List.of(), sheddingAfter(10));
    assertEquals(5 * 4 * 3, cluster.calls);
  }

  @Test
  void aFullMemberShedsAtOnceAndNoLongerThanItIsFull() {
    one.machine.logShortage = FULL;
    one.health.refresh();
    assertEquals(Shedding.ALL_CALLS, one.health.shedding());
    assertFalse(two.health.canServe(1));
    assertEquals(List.of(1), sheddingAfter(10));

    one.machine.logShortage = null;
    assertEquals(List.of(), sheddingAfter(0));
    assertNull(one.health.reason());
    assertTrue(two.health.canServe(1));
    cluster.pass(0.5);
    assertFalse(one.announced.getLast());
  }

  @Test
  void membersThatAreAllFullKeepTheirClients() {
    voters.forEach(node -> node.machine.logShortage = FULL);
    assertEquals(List.of(), sheddingAfter(10));
    voters.forEach(node -> assertEquals(List.of(), node.announced));
    assertEquals("the WAL has no room: " + FULL, one.health.reason());

    one.stalled = true;
    assertEquals(List.of(1), sheddingAfter(2), "the others can still read");
    three.machine.logShortage = null;
    assertEquals(List.of(1, 2), sheddingAfter(1));
  }

  @Test
  void aStallShedsNoClientsUntilItHasLastedSixteenSeconds() {
    one.stalled = true;
    cluster.pass(1.5);
    assertEquals(Shedding.NONE, one.health.shedding());
    cluster.pass(14);
    assertEquals(Shedding.RETRIED_CALLS, one.health.shedding());
    assertEquals(List.of(), one.announced);
    cluster.pass(0.5);
    assertEquals(Shedding.WAITING_CALLS, one.health.shedding());

    one.raft.syncStallNanos = 0;
    assertEquals(Shedding.NONE, one.health.shedding(), "it ends with its cause");
  }

  @Test
  void membersThatStallTogetherKeepTheirClients() {
    one.stalled = true;
    assertEquals(List.of(), sheddingAfter(1));
    voters.forEach(node -> node.stalled = true);
    assertEquals(List.of(), sheddingAfter(30));
    voters.forEach(node -> assertEquals(List.of(), node.announced));
    assertEquals(Shedding.NONE, one.health.shedding());
    assertTrue(one.health.isBlocked());
  }

  @Test
  void aBusyStoreIsNoFaultButAStalledOneIs() {
    one.raft.committed(1_000_000);
    for (int commit = 0; commit < 10; commit++) {
      one.fillMemtables();
      cluster.pass(1);
      assertNull(one.health.reason());
      assertTrue(one.backend.doWork());
    }
    one.fillMemtables();
    cluster.pass(2);
    assertEquals("the disk of the store does not respond", one.health.reason());
  }

  @Test
  void aSlowCommitThatProgressesIsNoStall() {
    one.fillMemtables();
    for (int second = 0; second < 10; second++) {
      one.rowsWritten++;
      cluster.pass(1);
      assertNull(one.health.reason());
      assertNull(one.health.diskFault());
    }
    assertEquals(List.of(1), sheddingAfter(16));
  }

  @Test
  void aWaitDuringWhichTheProcessDidNotRunIsNoStall() {
    one.stalled = true;
    one.raft.pausedNanos = 20 * SECOND;
    cluster.step(20 * SECOND);
    cluster.pass(1);
    assertNull(one.health.reason());
    assertNull(one.health.diskFault());
  }

  @Test
  void aMemberShedsWhileItFailsToStoreSnapshots() {
    for (int attempt = 0; attempt < 10; attempt++) {
      one.health.faults().snapshotBegan(one.machine.applier.appliedIndex() + 1);
      one.health.faults().snapshotEnded();
      cluster.pass(2);
      assertEquals("it waits for the leader's snapshot", one.health.reason());
    }
    assertEquals(List.of(1), sheddingAfter(0));
    one.raft.commitEmpty();
    one.machine.run();
    assertEquals(List.of(), sheddingAfter(0));
  }

  @Test
  void aVoterThatIsDownSilentOrWithoutALeaderIsNoBetter() {
    one.machine.logShortage = FULL;
    three.program = Program.DOWN;
    assertEquals(List.of(1), sheddingAfter(10));
    two.program = Program.SILENT;
    assertEquals(List.of(1), sheddingAfter(1));
    assertEquals(List.of(), sheddingAfter(4));
    two.program = Program.CURRENT;
    assertEquals(List.of(1), sheddingAfter(1));
    two.raft.follow(0, 2);
    assertEquals(List.of(1), sheddingAfter(1), "an election changes nothing");
    assertEquals(List.of(), sheddingAfter(4));
    for (int check = 0; check < 4; check++) {
      cluster.pass(0.25);
      two.machine.advance(MemberHealth.PERIOD_NANOS);
      assertFalse(one.health.shedsClients(), "its own queries do not make it better");
    }
    assertTrue(cluster.node(4).health.canServe(2), "it can count for a quorum again at once");
  }

  @Test
  void etcdIsBetterThanAFullMember() {
    one.machine.logShortage = FULL;
    three.program = Program.DOWN;
    two.machine.logShortage = FULL;
    assertEquals(List.of(), sheddingAfter(10));
    three.program = Program.ETCD;
    cluster.pass(1);
    assertTrue(one.health.shedsClients());
  }
}
