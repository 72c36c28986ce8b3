package dev.etcdj.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.script.TextCodec;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a tie-breaker leads only if no preferred voter can, and a replica notices that its
/// leader is silent.
///
/// Method: node 3 leads and is cut off. Node 1 has the shorter election timeout, 11 ticks against
/// the 14 of node 2.
class CandidacyTest {
  private static TestNet ledByThree(boolean forgets, LongPredicate firstYieldsTo) {
    TestNet net =
        TestNet.withLogs(
            (id, log) ->
                RaftConfig.builder(id, log, new TextCodec(), _ -> id == 1 ? 0 : 3)
                    .candidacy(
                        new RaftConfig.Candidacy(forgets, id == 1 ? firstYieldsTo : _ -> false))
                    .build(),
            new long[3][0]);
    net.node(3).campaign();
    net.settle();
    return net;
  }

  /// Returns the ticks until that node leads, or 100.
  private static int ticksUntilLeader(TestNet net, int id) {
    int ticks = 0;
    while (net.role(id) != Role.LEADER && ticks < 100) {
      net.node(1).tick();
      net.node(2).tick();
      net.settle();
      ticks++;
    }
    return ticks;
  }

  @Test
  void thePreferredVoterWinsAlthoughItsTimeoutIsLonger() {
    TestNet net = ledByThree(false, _ -> true);
    net.cut(3);
    assertEquals(14, ticksUntilLeader(net, 2));
  }

  @Test
  void theLostLeaderIsNotWaitedFor() {
    TestNet net = ledByThree(false, id -> id == 3);
    net.cut(3);
    assertEquals(11, ticksUntilLeader(net, 1));
  }

  @Test
  void theTieBreakerCampaignsSoonIfOnlyItsLogCanWin() {
    TestNet net = ledByThree(false, _ -> true);
    net.cut(2);
    net.node(3).propose(Bytes.EMPTY);
    net.settle();
    net.heal();
    net.cut(3);
    assertEquals(16, ticksUntilLeader(net, 1));
  }

  @Test
  void aVoterThatNeverCampaignsCostsOneTimeout() {
    TestNet net = ledByThree(false, _ -> true);
    net.cut(3);
    net.node(2).forgetLeader();
    for (int tick = 1; tick <= 22; tick++) {
      assertEquals(Role.FOLLOWER, net.role(1));
      net.node(1).tick();
      net.settle();
    }
    assertEquals(Role.LEADER, net.role(1));
  }

  @Test
  void aTransferIsNotDelayed() {
    TestNet net = ledByThree(false, _ -> true);
    net.node(3).transferLeader(1);
    net.settle();
    assertEquals(Role.LEADER, net.role(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAReplicaForgetsASilentLeader(boolean replica) {
    TestNet net = ledByThree(replica, _ -> false);
    ConfChange demotion = ConfChange.single(ConfChange.Kind.ADD_LEARNER_NODE, 1, 0, Bytes.EMPTY);
    net.nodes.forEach(node -> node.applyConfChange(demotion));
    for (int tick = 1; tick <= 11; tick++) {
      assertEquals(3, net.node(1).status().softState().leader());
      net.node(1).tick();
    }
    assertEquals(replica ? 0 : 3, net.node(1).status().softState().leader());
    net.node(3).tick();
    net.settle();
    assertEquals(3, net.node(1).status().softState().leader());
  }
}
