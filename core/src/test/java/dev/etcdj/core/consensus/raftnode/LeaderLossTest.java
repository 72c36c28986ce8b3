package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A follower whose leader's process has ended: when it stands for election, when it gives others
/// its vote, and that a leader that lives stays. An election timeout has 10 ticks.
class LeaderLossTest {
  private LoopHarness follow(long leader, Long... voters) {
    LoopHarness node = new LoopHarness(voters);
    beat(node, leader);
    node.sync();
    node.sent.clear();
    return node;
  }

  private static void beat(LoopHarness node, long leader) {
    node.loop.step(new Message.Heartbeat(leader, 1, 5, 0, Bytes.EMPTY));
    node.settle();
  }

  private static void gone(LoopHarness node, long id) {
    node.loop.reportGone(id);
    node.settle();
  }

  private static List<Long> askedForVotes(LoopHarness node) {
    return node.sent.stream().filter(Message.PreVote.class::isInstance).map(Message::to).toList();
  }

  @Test
  void theFirstVoterStandsAtTheNextTick() {
    LoopHarness node = follow(3, 1L, 3L);
    gone(node, 3);
    assertEquals(List.of(), askedForVotes(node));
    node.tick(1);
    assertEquals(List.of(3L), askedForVotes(node));
  }

  @Test
  void theSecondVoterLeavesItTwoTicks() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    gone(node, 3);
    node.tick(2);
    assertEquals(List.of(), askedForVotes(node));
    node.tick(1);
    assertEquals(List.of(2L, 3L), askedForVotes(node));
  }

  @Test
  void theTurnsBeginWhenThePromiseToTheLeaderHasEnded() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    Entry entry = new Entry(5, 1, EntryType.NORMAL, Bytes.EMPTY);
    node.loop.step(new Message.Append(3, 1, 5, 0, 0, List.of(entry), 0));
    node.loop.step(new Message.Heartbeat(3, 1, 5, 1, Bytes.EMPTY, 1));
    gone(node, 3);
    node.tick(4);
    assertEquals(List.of(), askedForVotes(node));
    node.tick(1);
    assertEquals(List.of(2L, 3L), askedForVotes(node));
  }

  @Test
  void theVoteIsFreeAtOnce() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    Message.PreVote request = new Message.PreVote(2, 1, 6, 0, 0, Bytes.EMPTY);
    node.loop.step(request);
    node.settle();
    assertFalse(hasGranted(node));
    gone(node, 3);
    node.loop.step(request);
    node.settle();
    node.sync();
    assertTrue(hasGranted(node));
  }

  private static boolean hasGranted(LoopHarness node) {
    return node.sent.stream()
        .anyMatch(sent -> sent instanceof Message.PreVoteResponse answer && !answer.reject());
  }

  @Test
  void aLeaderThatLivesIsFollowedAgain() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    gone(node, 3);
    beat(node, 3);
    node.tick(9);
    assertEquals(3, node.loop.view().leader());
    assertEquals(List.of(), askedForVotes(node));
  }

  /// The leader's port refuses connections for three ticks.
  private static boolean forgetsLeaderThatReturns(LoopHarness node) {
    gone(node, 3);
    boolean forgot = !node.loop.view().hasLeader();
    node.tick(3);
    beat(node, 3);
    return forgot;
  }

  @Test
  void repeatedFalseAlarmsEndEarlyElectionsUntilTheyStop() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    for (int alarm = 0; alarm < 1_100; alarm++) {
      assertEquals(alarm < 2, forgetsLeaderThatReturns(node), "alarm " + alarm);
    }
    for (int beat = 0; beat <= 2 * LeaderLoss.FALSE_ALARM_RESET_TIMEOUTS; beat++) {
      node.tick(5);
      beat(node, 3);
    }
    assertTrue(forgetsLeaderThatReturns(node));
  }

  @Test
  void aLeaderThatReturnsAfterAnElectionTimeoutWasNoFalseAlarm() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    for (int restart = 0; restart < 5; restart++) {
      gone(node, 3);
      assertFalse(node.loop.view().hasLeader());
      node.tick(11);
      beat(node, 3);
    }
  }

  /// CLUS-85.
  @Test
  void aRemovedLeaderIsNotWaitedFor() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    var _ =
        node.loop.applyConfChange(
            ConfChange.single(ConfChange.Kind.REMOVE_NODE, 3, 0, Bytes.EMPTY));
    node.settle();
    node.tick(3);
    assertEquals(List.of(2L), askedForVotes(node));
  }

  /// As a learner that a lone member has let in.
  @Test
  void whereNobodyElseVotesNobodyStands() {
    LoopHarness node = follow(3, 3L);
    gone(node, 3);
    node.tick(9);
    assertEquals(0, node.loop.view().leader());
    assertEquals(List.of(), askedForVotes(node));
  }

  @Test
  void theEndOfAnotherFollowerChangesNothing() {
    LoopHarness node = follow(3, 1L, 2L, 3L);
    gone(node, 2);
    node.tick(9);
    assertEquals(3, node.loop.view().leader());
    assertEquals(List.of(), askedForVotes(node));
  }
}
