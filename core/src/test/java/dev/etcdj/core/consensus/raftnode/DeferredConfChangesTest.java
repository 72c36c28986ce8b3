package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Guarantee: a change of the members that raft cannot take yet is made as soon as it can, instead
/// of being replaced by an empty entry (RAFT-90).
class DeferredConfChangesTest {
  private static ConfChange learner(long id) {
    return ConfChange.single(ConfChange.Kind.ADD_LEARNER_NODE, id, id, Bytes.EMPTY);
  }

  private static Message forwarded(long learner) {
    ConfChange change = learner(learner);
    Entry entry = new Entry(0, 0, change.type(), new RaftpbConfChangeCodec().encode(change));
    return new Message.Propose(2, 1, 0, List.of(entry));
  }

  /// The types of all entries that come to be applied.
  private static List<EntryType> applyAll(LoopHarness node) {
    List<EntryType> applied = new ArrayList<>();
    for (int round = 0; round < 10; round++) {
      node.sync();
      node.apply().forEach(entry -> applied.add(entry.type()));
    }
    return applied;
  }

  /// A new leader cannot know whether the log it has taken over holds a change. That the last of it
  /// is applied must wake the loop, which it does not otherwise.
  @Test
  void oneThatComesBeforeTheNewLeaderHasAppliedItsLog() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    Entry taken = new Entry(1, 1, EntryType.NORMAL, Bytes.wrap(new byte[] {1}));
    node.loop.step(List.of(new Message.Append(2, 1, 1, 0, 0, List.of(taken), 1)));
    node.settle();
    node.sync();
    RaftLoopTest.electAgainstTwo(node);
    assertTrue(node.loop.proposeConfChange(learner(7), () -> {}));
    node.settle();
    node.sync();
    assertEquals(2, node.log.lastIndex());
    int before = node.wakes;
    assertEquals(1, node.apply().size());
    assertTrue(node.wakes > before);
    node.sync();
    assertEquals(EntryType.CONF_CHANGE, node.log.entries(3, 4, 1).getFirst().type());
  }

  /// CLUS-62. Two voters that are added at once to two would leave no majority that runs.
  @Test
  void ofThoseThatComeTogetherOnlyTheFirstIsMade() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    int[] refused = {0};
    LongStream.range(10, 13)
        .forEach(id -> assertTrue(node.loop.proposeConfChange(learner(id), () -> refused[0]++)));
    node.settle();
    node.loop.step(List.of(forwarded(13), forwarded(14)));
    node.settle();
    node.propose("is not held up");
    assertEquals(List.of(EntryType.CONF_CHANGE, EntryType.NORMAL), applyAll(node));
    assertEquals(2, refused[0]);
  }

  /// A follower may apply a change, and answer its caller, before the leader has.
  @Test
  void oneThatFollowsACommittedChangeWaitsUntilThatIsApplied() {
    LoopHarness node = withCommittedChange();
    node.loop.step(List.of(forwarded(13), forwarded(14)));
    node.settle();
    assertEquals(List.of(EntryType.CONF_CHANGE, EntryType.CONF_CHANGE), applyAll(node));
  }

  @Test
  void thoseBeyondTheLimitAreRefused() {
    LoopHarness node = withCommittedChange();
    int[] refused = {0};
    for (int i = 0; i < DeferredConfChanges.MAX_DEFERRED + 2; i++) {
      assertTrue(node.loop.proposeConfChange(learner(10 + i), () -> refused[0]++));
      node.settle();
    }
    assertEquals(2, refused[0]);
  }

  private static LoopHarness withCommittedChange() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    assertTrue(node.loop.proposeConfChange(learner(9), () -> {}));
    node.settle();
    node.sync();
    return node;
  }
}
