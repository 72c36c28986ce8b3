package dev.etcdj.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.raft.script.TextCodec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// An election that fails between the two survivors of three costs two ticks, not another timeout.
class RunoffTest {
  private static final long[] SHORT = {1};
  private static final long[] LONG = {1, 1};

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterASplitVoteTheHigherIdWins(boolean preVote) {
    TestNet net = survivors(preVote, SHORT, SHORT);
    net.node(1).campaign();
    net.node(2).campaign();
    net.settle();
    tick(net);
    assertEquals(Role.CANDIDATE, net.role(1));
    assertEquals(Role.CANDIDATE, net.role(2));

    tick(net);
    assertEquals(Role.LEADER, net.role(2));
    assertEquals(3, net.term(1));
  }

  @Test
  void theOnlyOneThatCanWinAsksAgainWhenTheOtherCampaigns() {
    TestNet net = survivors(true, LONG, SHORT);
    net.cut(2);
    net.node(1).campaign();
    net.settle();
    net.heal();
    net.cut(3);
    net.node(2).campaign();
    net.settle();

    tick(net);
    tick(net);
    assertEquals(Role.LEADER, net.role(1));
  }

  @Test
  void withoutPreVoteACandidateThatCannotWinDoesNotKeepTheOtherFromCampaigning() {
    TestNet net = survivors(false, SHORT, LONG);
    net.node(1).campaign();
    net.settle();
    tick(net);
    tick(net);
    assertEquals(Role.LEADER, net.role(2));
  }

  @Test
  void twoThatAreNoMajorityTryAgainOnlyOnce() {
    TestNet net = TestNet.of(5);
    net.cut(3, 4, 5);
    net.node(1).campaign();
    net.node(2).campaign();
    net.settle();
    for (int i = 0; i < 10; i++) {
      tick(net);
    }
    assertEquals(2, net.term(2));
  }

  private static TestNet survivors(boolean preVote, long[] first, long[] second) {
    TestNet net =
        TestNet.withLogs(
            (id, log) ->
                RaftConfig.builder(id, log, new TextCodec(), _ -> 0).preVote(preVote).build(),
            first,
            second,
            LONG);
    net.cut(3);
    return net;
  }

  private static void tick(TestNet net) {
    net.node(1).tick();
    net.node(2).tick();
    net.settle();
  }
}
