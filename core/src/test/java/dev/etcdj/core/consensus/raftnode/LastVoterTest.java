package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.message.Message;
import dev.etcdj.wal.WalAppend;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: when a leader removes the only other voter, neither that voter nor a client learns of
/// it before the leader would still know it after a crash.
class LastVoterTest {
  private static final long REMOVAL = 2;

  private static LoopHarness leaderThatRemovesTwo(Long... voters) {
    LoopHarness node = new LoopHarness(voters);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    acknowledge(node, 1);
    node.sync();
    node.apply();
    node.loop.proposeConfChange(
        ConfChange.single(ConfChange.Kind.REMOVE_NODE, 2, 1, Bytes.EMPTY), () -> {});
    node.settle();
    node.sent.clear();
    return node;
  }

  private static void acknowledge(LoopHarness node, long index) {
    node.loop.step(new Message.AppendResponse(2, 1, node.loop.view().term(), index, false, 0, 0));
    node.settle();
  }

  @Test
  void theCommitIndexIsDurableBeforeItIsSentOrApplied() {
    LoopHarness node = leaderThatRemovesTwo(1L, 2L);
    node.sync();
    acknowledge(node, REMOVAL);
    node.tick(3);
    assertEquals(List.of(), node.sent);
    assertTrue(node.toApply.isEmpty());
    assertEquals(WalAppend.Promise.DURABLE, node.unsynced.getLast().promise());
    assertEquals(REMOVAL, node.unsynced.getLast().hardState().commit());

    int wakes = node.wakes;
    node.sync();
    assertTrue(node.wakes > wakes);
    assertFalse(node.sent.isEmpty());
    assertEquals(REMOVAL, node.apply().getLast().index());
  }

  @Test
  void amongThreeVotersTheCommitWaitsForNoSync() {
    LoopHarness node = leaderThatRemovesTwo(1L, 2L, 3L);
    node.sync();
    acknowledge(node, REMOVAL);
    assertEquals(REMOVAL, node.apply().getLast().index());
  }

  @Test
  void leadershipDoesNotMoveWhileTheRemovalIsUncommitted() {
    LoopHarness node = leaderThatRemovesTwo(1L, 2L);
    acknowledge(node, REMOVAL);
    node.loop.transferLeader(2);
    node.settle();
    assertFalse(node.sent.stream().anyMatch(Message.TimeoutNow.class::isInstance));

    node.sync();
    node.apply();
    assertTrue(node.propose("alone"));
    node.sync();
    assertEquals(REMOVAL + 1, node.apply().getLast().index());
  }
}
