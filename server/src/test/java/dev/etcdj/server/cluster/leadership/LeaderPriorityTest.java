package dev.etcdj.server.cluster.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.HealthCluster.Node;
import dev.etcdj.server.cluster.health.HealthCluster.Program;
import org.junit.jupiter.api.Test;

/// Guarantee: leadership goes to the voter with the highest `--leader-priority`, and only if that
/// one can lead at once and has been well for a while; never back and forth.
///
/// Method: see [HealthCluster]; member 1 leads. `LeaderPriorityClusterTest` shows the same with
/// processes.
class LeaderPriorityTest {
  private HealthCluster cluster;
  private ScriptedRaft raft;

  private void start(int... priorities) {
    cluster = new HealthCluster(priorities);
    Node leader = cluster.node(1);
    raft = leader.raft;
    leader.health.afterEachCheck(
        new LeaderPriority(priorities[0], leader.health, raft, leader.machine.nanos::get)::look);
  }

  @Test
  void theHighestPriorityLeads() {
    start(50, 60, 70, 100);
    cluster.pass(9);
    assertEquals(0, raft.transfers, "it has only begun to lead");
    cluster.pass(6);
    assertEquals(1, raft.transfers);
    assertEquals(3, raft.transferee, "a learner cannot lead");
    assertEquals(TransferReason.Kind.PRIORITY, raft.transferReason.kind());
  }

  @Test
  void amongEqualsNothingMoves() {
    start(50, 50, 0, 50);
    cluster.pass(600);
    assertEquals(0, raft.transfers);
  }

  @Test
  void membersOfEtcdHaveTheDefault() {
    for (int own = 50; own >= 49; own--) {
      start(own, 100, 0, 0);
      cluster.node(2).program = Program.ETCD;
      cluster.pass(15);
      assertEquals(50 - own, raft.transfers);
    }
  }

  @Test
  void whoCannotLeadOrDoesNotAnswerIsPassedOver() {
    start(0, 100, 100, 0);
    cluster.pass(5);
    cluster.node(2).corrupt = true;
    cluster.node(3).program = Program.SILENT;
    cluster.pass(60);
    assertEquals(0, raft.transfers);
  }

  @Test
  void whoIsBehindIsPassedOver() {
    start(50, 60, 100, 0);
    raft.matches.merge(3L, -1L, Long::sum);
    cluster.pass(15);
    assertEquals(2, raft.transferee);
  }

  @Test
  void whoWasUnreachableLatelyIsPassedOver() {
    start(50, 100, 0, 0);
    Node preferred = cluster.node(2);
    for (int flap = 0; flap < 20; flap++) {
      cluster.pass(9);
      preferred.connectedNanos = preferred.machine.nanos.get();
    }
    assertEquals(0, raft.transfers);
    cluster.pass(15);
    assertEquals(1, raft.transfers);
  }

  /// Each hand-over holds writes up for a moment, and a preferred member may come and go.
  @Test
  void eachPauseIsTwiceAsLong() {
    start(50, 100, 0, 0);
    cluster.pass(15);
    for (int times = 1; times <= 6; times++) {
      assertEquals(times, raft.transfers);
      raft.lead(times + 1);
      cluster.pass((10L << times) - 1);
      assertEquals(times, raft.transfers, "the pause after hand-over " + times);
      cluster.pass(7);
    }
    raft.follow(2, 20);
    cluster.step(LeaderPriority.FORGET_NANOS + Machine.SECOND);
    raft.lead(21);
    cluster.pass(15);
    assertEquals(8, raft.transfers, "an hour later it begins anew");
  }

  @Test
  void aFollowerMovesNothing() {
    start(50, 100, 0, 0);
    raft.follow(3, 2);
    cluster.pass(60);
    assertEquals(0, raft.transfers);
  }

  /// Whoever has handed over because of its disk would get leadership back at once.
  @Test
  void aDiskThatWasInTroubleIsNotTrustedForFiveMinutes() {
    start(50, 100, 0, 0);
    cluster.node(2).stalled = true;
    cluster.pass(2);
    cluster.node(2).stalled = false;
    cluster.pass(299);
    assertEquals(0, raft.transfers);
    cluster.pass(4);
    assertEquals(1, raft.transfers);
  }
}
