package dev.etcdj.server.cluster.leadership;

import static dev.etcdj.core.statemachine.apply.Machine.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.HealthCluster.Node;
import dev.etcdj.server.cluster.health.HealthCluster.Program;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a leader whose disk is full, stalled or slow hands leadership over, but only to a
/// voter that makes clearly better progress, and not without end.
///
/// Method: see [HealthCluster]; member 1 leads. The simulation and `DiskFullTest` show that others
/// then lead.
class DiskHandOverTest {
  private static final String FULL = "the disk is full";

  private final HealthCluster cluster = new HealthCluster(50, 2, 3, 100);
  private final Node leader = cluster.node(1);
  private final Node two = cluster.node(2);
  private final Node three = cluster.node(3);
  private final List<Node> followers = List.of(two, three);
  private final ScriptedRaft raft = leader.raft;

  @BeforeEach
  void start() {
    leader.health.afterEachCheck(
        new DiskHandOver(leader.health, raft, leader.machine.nanos::get)::look);
    cluster.pass(1);
  }

  private void sync(int seconds, int slowOfHundred, List<Node> nodes) {
    for (int period = 0; period < 2 * seconds; period++) {
      for (int i = 0; i < 100; i++) {
        long nanos = SECOND / 4 + (i < slowOfHundred ? 1 : 0);
        nodes.forEach(node -> node.syncs.fsynced(nanos));
      }
      cluster.pass(0.5);
    }
  }

  @Test
  void aHealthyLeaderStays() {
    cluster.pass(60);
    assertEquals(0, raft.transfers);
  }

  @Test
  void aFullLeaderGoesOnceTheFollowersHaveHadTimeToFindTheSame() {
    leader.machine.logShortage = FULL;
    cluster.pass(0.5);
    assertEquals(0, raft.transfers);
    cluster.pass(0.5);
    assertEquals(1, raft.transfers);
    assertEquals(TransferReason.Kind.DISK, raft.transferReason.kind());
  }

  @Test
  void attemptsBecomeRarer() {
    leader.machine.logShortage = FULL;
    cluster.pass(1);
    for (int attempts = 1; attempts <= 6; attempts++) {
      cluster.pass((1 << attempts - 1) - 0.5);
      assertEquals(attempts, raft.transfers);
      cluster.pass(0.5);
    }
    leader.machine.logShortage = null;
    cluster.pass(1);
    leader.machine.logShortage = FULL;
    cluster.pass(2);
    assertEquals(7, raft.transfers, "a moment of calm does not end the pause");

    leader.machine.logShortage = null;
    cluster.pass(10);
    leader.machine.logShortage = FULL;
    cluster.pass(1);
    assertEquals(8, raft.transfers, "a new shortage is a new reason");
  }

  @Test
  void aLeaderWhoseWalHasWaitedForAnElectionTimeoutGoes() {
    leader.stalled = true;
    cluster.pass(1);
    assertEquals(0, raft.transfers);
    cluster.pass(0.5);
    assertEquals(1, raft.transfers);
  }

  @Test
  void aLeaderWhoseStoreHasWaitedForAnElectionTimeoutGoes() {
    leader.fillMemtables();
    cluster.pass(1);
    assertEquals(0, raft.transfers);
    cluster.pass(0.5);
    assertEquals(1, raft.transfers);
    assertTrue(leader.backend.doWork());
    cluster.pass(10);
    assertEquals(1, raft.transfers, "the commit has ended");
  }

  @Test
  void aLeaderWhoseSyncsAreSlowForFiveSecondsInARowGoes() {
    List<Node> alone = List.of(leader);
    sync(10, 1, alone);
    assertEquals(0, raft.transfers, "one in a hundred leaves the p99 alone");
    sync(3, 4, alone);
    sync(2, 0, alone);
    sync(3, 4, alone);
    assertEquals(0, raft.transfers);
    sync(3, 4, alone);
    assertTrue(raft.transfers > 0);
  }

  @Test
  void secondsInWhichASlowSyncGoesOnCountAsSlow() {
    for (int sync = 0; sync < 4; sync++) {
      leader.syncs.fsynced(SECOND);
      for (int period = 0; period < 4; period++) {
        leader.stalled = true;
        raft.syncStallNanos = 0;
        cluster.pass(0.5);
      }
    }
    assertTrue(raft.transferReason.text().contains("--leader-fsync-limit"));
  }

  @Test
  void aFaultThatAllHaveMovesNothing() {
    sync(600, 100, cluster.nodes);
    cluster.nodes.forEach(node -> node.stalled = true);
    cluster.pass(600);
    cluster.nodes.forEach(node -> node.stalled = false);
    cluster.nodes.forEach(node -> node.machine.logShortage = FULL);
    cluster.pass(600);
    assertEquals(0, raft.transfers);
  }

  @Test
  void aDeadDiskGivesWayToDisksThatHiccup() {
    for (int period = 0; period < 30; period++) {
      two.stalled = period % 7 < 3;
      three.stalled = (period + 3) % 7 < 3;
      leader.stalled = period >= 20;
      assertTrue(leader.stalled || raft.transfers == 0);
      cluster.pass(0.5);
    }
    assertTrue(raft.transfers > 0, "it has waited for 5 s, and they for 1.5 s at a time");
  }

  @Test
  void stallsThatGoFromMemberToMemberMoveNothing() {
    for (int second = 0; second < 900; second++) {
      int stalled = second / 3 % 3;
      two.stalled = stalled == 0;
      three.stalled = stalled == 1;
      leader.stalled = stalled == 2;
      cluster.pass(1);
    }
    assertEquals(0, raft.transfers);
  }

  @Test
  void aFollowerThatRecoversFromALongStallFirstTakesOver() {
    cluster.nodes.forEach(node -> node.stalled = true);
    cluster.pass(600);
    two.stalled = false;
    cluster.pass(21);
    assertEquals(2, raft.transferee);
  }

  @Test
  void aFollowerThatHasHadRoomForFiveSecondsTakesOver() {
    cluster.nodes.forEach(node -> node.machine.logShortage = FULL);
    cluster.pass(60);
    two.machine.logShortage = null;
    cluster.pass(4.5);
    assertEquals(0, raft.transfers);
    cluster.pass(0.5);
    assertEquals(2, raft.transferee);
  }

  @Test
  void aSlowFollowerIsBetterThanAFullLeader() {
    three.machine.logShortage = FULL;
    sync(10, 100, List.of(two));
    leader.machine.logShortage = FULL;
    sync(1, 100, List.of(two));
    assertEquals(2, raft.transferee);
  }

  @Test
  void theHighestPriorityWinsUnlessItIsCorruptOrBehind() {
    leader.stalled = true;
    cluster.pass(1.5);
    assertEquals(3, raft.transferee, "a learner cannot lead");
    three.corrupt = true;
    cluster.pass(1);
    assertEquals(2, raft.transferee);
    three.corrupt = false;
    for (Node node : List.of(leader, two)) {
      node.raft.commitEmpty();
      node.machine.run();
    }
    raft.matches.replaceAll((_, _) -> raft.view().committed());
    cluster.pass(2);
    assertEquals(3, raft.transfers);
    assertEquals(2, raft.transferee);
  }

  @Test
  void etcdTakesOverOnlyWhenItsLogOrItsLifeShowsThatItIsBetter() {
    followers.forEach(follower -> follower.program = Program.ETCD);
    sync(60, 100, List.of(leader));
    leader.stalled = true;
    cluster.pass(60);
    assertEquals(0, raft.transfers);
    raft.matches.merge(2L, 1L, Long::sum);
    cluster.pass(0.5);
    assertEquals(2, raft.transferee);
    raft.matches.remove(2L);
    leader.machine.logShortage = FULL;
    cluster.pass(2);
    assertEquals(3, raft.transferee);
  }

  @Test
  void aFollowerHasNothingToHandOver() {
    raft.follow(7, 2);
    leader.machine.logShortage = FULL;
    cluster.pass(2);
    assertEquals(0, raft.transfers);
    raft.lead(3);
    cluster.pass(0.5);
    assertEquals(1, raft.transfers, "it was elected all the same");
  }
}
