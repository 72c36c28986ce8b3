package dev.etcdj.server.cluster.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.HealthCluster.Node;
import org.junit.jupiter.api.Test;

/// Guarantee: a member with priority 0 gives leadership away as soon as a better voter can take it.
///
/// Method: see [HealthCluster]. Member 1 is the tie-breaker and leads, and 2 is the better voter.
class TieBreakerTest {
  private final HealthCluster cluster = new HealthCluster(0, 50, 0, 50);
  private final Node better = cluster.node(2);
  private final ScriptedRaft raft = cluster.node(1).raft;

  TieBreakerTest() {
    Node leader = cluster.node(1);
    leader.health.afterEachCheck(
        new TieBreaker(leader.health, raft, leader.machine.nanos::get)::look);
  }

  @Test
  void itHandsOverWithinASecondAlsoTheSecondTime() {
    for (int times = 1; times <= 2; times++) {
      cluster.pass(1);
      assertEquals(times, raft.transfers);
      assertEquals(2, raft.transferee);
      raft.follow(2, 2 * times);
      cluster.pass(5);
      raft.lead(2 * times + 1);
    }
  }

  @Test
  void itWaitsOnlyUntilTheVoterHasCaughtUp() {
    raft.matches.merge(2L, -1L, Long::sum);
    cluster.pass(30);
    assertEquals(0, raft.transfers);
    raft.matches.merge(2L, 1L, Long::sum);
    cluster.pass(0.5);
    assertEquals(1, raft.transfers);
  }

  @Test
  void aLeaderThatShutsDownDoesNotGetLeadershipBack() {
    raft.follow(2, 2);
    cluster.pass(2.5);
    better.health.stopping();
    raft.lead(3);
    cluster.pass(5);
    assertEquals(0, raft.transfers);
  }

  @Test
  void transfersThatFailBecomeRare() {
    cluster.pass(120);
    assertEquals(7, raft.transfers);
  }
}
