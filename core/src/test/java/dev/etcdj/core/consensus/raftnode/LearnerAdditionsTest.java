package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: no member that could run another program replays the addition of a learner whose
/// limit that program would ignore (CLUS-72). Method: the loop leads members 2, which keeps up,
/// and 3, which lags; 4 is the learner.
class LearnerAdditionsTest {
  private final LoopHarness node = new LoopHarness(1L, 2L, 3L);

  @BeforeEach
  void allHaveTwoEntries() {
    RaftLoopTest.electAgainstTwo(node);
    node.propose("a");
    commit();
    acknowledge(3);
  }

  private void step(Message message) {
    node.loop.step(message);
    node.settle();
  }

  private void acknowledge(long from) {
    long term = node.loop.view().term();
    step(new Message.AppendResponse(from, 1, term, node.log.lastIndex(), false, 0, 0));
  }

  private void commit() {
    node.sync();
    acknowledge(2);
    node.apply();
  }

  private void addLearner(long id, int limit) {
    byte[] context =
        MemberJson.encodeAddition(new Member(id, "", List.of("u" + id), List.of(), true), limit);
    node.loop.proposeConfChange(
        ConfChange.single(ConfChange.Kind.ADD_LEARNER_NODE, id, id, Bytes.wrap(context)), () -> {});
    node.settle();
    commit();
  }

  /// The member says that its log ends at `held`.
  private boolean getsSnapshot(long id, long held) {
    long term = node.loop.view().term();
    node.sent.clear();
    for (long rejected = node.log.lastIndex(); rejected > held; rejected--) {
      step(new Message.AppendResponse(id, 1, term, rejected, true, held, 0));
    }
    step(new Message.HeartbeatResponse(id, 1, term, Bytes.EMPTY));
    List<Message> sent = node.sent.stream().filter(message -> message.to() == id).toList();
    assertFalse(sent.isEmpty());
    return sent.stream().anyMatch(Message.InstallSnapshot.class::isInstance);
  }

  @Test
  void theDefaultLimitMeansTheSameToAll() {
    addLearner(4, 1);
    assertFalse(getsSnapshot(4, 0));
    assertEquals(List.of(), node.checkpoints);
  }

  @Test
  void afterAnotherLimitANewMemberGetsASnapshotAndTheWalARecord() {
    addLearner(4, 2);
    assertTrue(getsSnapshot(4, 0));
    assertEquals(1, node.checkpoints.size());
  }

  @Test
  void aFollowerThatRunsGetsTheEntry() {
    addLearner(4, 2);
    node.tick(1);
    assertFalse(getsSnapshot(3, 2));
  }

  @Test
  void aFollowerThatWasDownGetsASnapshot() {
    addLearner(4, 2);
    node.loop.reportUnreachable(3);
    node.settle();
    node.tick(1);
    assertTrue(getsSnapshot(3, 2));
  }

  @Test
  void theReceiverOfASnapshotGetsTheEntriesAfterIt() {
    acknowledge(3);
    addLearner(4, 2);
    assertTrue(getsSnapshot(4, 0));
    long snapshotIndex = node.log.lastIndex();
    addLearner(5, 3);
    acknowledge(3);
    node.tick(1);
    assertEquals(snapshotIndex + 1, node.walLog.firstIndex());
  }

  /// Release 0.5.0 has left such entries in the log.
  @Test
  void theyAreAlsoFoundAtTheStart() {
    addLearner(4, 2);
    long applied = node.log.lastIndex();
    WalLog log = new WalLog(node.log, node.wal.reader(), 0, applied, 1 << 20);
    new LogCompactor(
        new LoopHarness(1L).node,
        log,
        new LogCompactor.Storage(CompletableFuture::new, () -> 0, _ -> {}, _ -> {}),
        new LogCompactor.Limits(100, 1 << 20, 100, 100, 1 << 20),
        node.wal.reader().read(applied, applied + 1, 0));
    assertEquals(applied + 1, log.firstIndex());
  }
}
