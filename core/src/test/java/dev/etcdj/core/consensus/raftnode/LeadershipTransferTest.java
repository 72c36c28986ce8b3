package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// A leader that is to lead no longer (RAFT-80..82, MAINT-80): whom it chooses, what becomes of the
/// proposals that come meanwhile, and what it says of the outcome.
class LeadershipTransferTest {
  private final LoopHarness node = new LoopHarness(1L, 2L, 3L);

  private List<Long> toldToCampaign() {
    return node.sent.stream()
        .filter(Message.TimeoutNow.class::isInstance)
        .map(Message::to)
        .toList();
  }

  private void acknowledge(long from) {
    node.loop.step(
        new Message.AppendResponse(
            from, 1, node.loop.view().term(), node.log.lastIndex(), false, 0, 0));
    node.settle();
  }

  private CompletableFuture<Boolean> transfer() {
    CompletableFuture<Boolean> outcome = node.loop.transferLeadership();
    node.settle();
    return outcome;
  }

  private void leadConnected() {
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    node.connected.put(2L, 5L);
    node.connected.put(3L, 4L);
  }

  @Test
  void theFollowerWithTheLongestLogIsChosen() {
    leadConnected();
    acknowledge(2);
    CompletableFuture<Boolean> outcome = transfer();
    assertEquals(List.of(2L), toldToCampaign());
    assertFalse(outcome.isDone());
    node.loop.step(new Message.Heartbeat(2, 1, node.loop.view().term() + 1, 0, Bytes.EMPTY));
    node.settle();
    assertTrue(outcome.join());
  }

  @Test
  void aFollowerThatCannotServeIsTheLastChoice() {
    leadConnected();
    acknowledge(2);
    acknowledge(3);
    node.unfit = 3;
    transfer();
    assertEquals(List.of(2L), toldToCampaign());
  }

  @Test
  void amongEqualsTheOldestConnectionIsChosen() {
    leadConnected();
    acknowledge(2);
    acknowledge(3);
    transfer();
    assertEquals(List.of(3L), toldToCampaign());
  }

  /// Followers whose connections are refused elect at once.
  @Test
  void aLeaderDoubtsBeforeItHasMissedItsQuorumForAnElectionTimeout() {
    leadConnected();
    for (int tick = 0; tick < 30; tick++) {
      acknowledge(2);
      node.tick(1);
      assertFalse(node.loop.mayHaveSuccessor());
    }
    acknowledge(2);
    node.tick(7);
    assertFalse(node.loop.mayHaveSuccessor());
    node.tick(1);
    assertTrue(node.loop.view().isLeader() && node.loop.mayHaveSuccessor());
    acknowledge(3);
    node.tick(1);
    assertFalse(node.loop.mayHaveSuccessor());
  }

  /// Its successor gives leases one election timeout more, and it may lead on for two.
  @Test
  void aLeaderThatHearsNothingOfItsSuccessorDoubtsUntilItStepsDown() {
    leadConnected();
    acknowledge(2);
    assertFalse(node.loop.mayHaveSuccessor());
    var _ = transfer();
    assertEquals(List.of(2L), toldToCampaign());
    while (node.loop.view().isLeader()) {
      assertTrue(node.loop.mayHaveSuccessor());
      node.tick(1);
    }
  }

  @Test
  void aSuccessorThatIsNamedIsTheOneChosen() {
    leadConnected();
    acknowledge(2);
    acknowledge(3);
    CompletableFuture<Boolean> outcome = node.loop.transferLeadership(2);
    node.settle();
    assertEquals(List.of(2L), toldToCampaign());
    assertFalse(outcome.isDone());
  }

  @Test
  void aFollowerWithoutAConnectionIsNotAsked() {
    leadConnected();
    acknowledge(2);
    node.connected.clear();
    assertFalse(transfer().join());
    assertEquals(List.of(), toldToCampaign());
  }

  @Test
  void proposalsWaitForTheNewLeader() {
    leadConnected();
    acknowledge(2);
    CompletableFuture<Boolean> outcome = transfer();
    boolean[] dropped = {false};
    node.loop.propose(Bytes.wrap(new byte[] {1}), () -> dropped[0] = true);
    node.settle();
    assertFalse(dropped[0]);
    node.loop.step(new Message.Heartbeat(2, 1, node.loop.view().term() + 1, 0, Bytes.EMPTY));
    node.settle();
    assertTrue(outcome.join());
    assertFalse(dropped[0]);
    assertEquals(
        List.of(2L),
        node.sent.stream().filter(Message.Propose.class::isInstance).map(Message::to).toList());
  }

  /// A leader refuses it without a word, and its client would wait for the whole time limit.
  @Test
  void whatAnotherMemberSentOnWaitsToo() {
    leadConnected();
    acknowledge(2);
    transfer();
    long last = node.log.lastIndex();
    node.loop.step(
        new Message.Propose(
            3,
            1,
            node.loop.view().term(),
            List.of(new Entry(0, 0, EntryType.NORMAL, Bytes.wrap(new byte[] {1})))));
    node.tick(10);
    node.sync();
    assertEquals(last + 1, node.log.lastIndex());
  }

  @Test
  void aTransferThatFailsEndsWithinAnElectionTimeout() {
    leadConnected();
    acknowledge(2);
    CompletableFuture<Boolean> outcome = transfer();
    CompletableFuture<Boolean> second = transfer();
    node.propose("waits");
    long last = node.log.lastIndex();
    node.tick(10);
    assertFalse(outcome.join());
    assertFalse(second.join());
    node.sync();
    assertTrue(node.loop.view().isLeader());
    assertEquals(last + 1, node.log.lastIndex());
  }

  private void leadFor(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      acknowledge(3);
      node.tick(1);
    }
  }

  private void follow(long leader) {
    node.loop.step(new Message.Heartbeat(leader, 1, node.loop.view().term() + 1, 0, Bytes.EMPTY));
    node.settle();
  }

  /// With slow disks, the election takes longer than the caller waits.
  @Test
  void aTransferThatEndsLateIsReportedWithItsReason() {
    leadConnected();
    acknowledge(2);
    TransferReason reason = new TransferReason(TransferReason.Kind.DISK, "slow");
    CompletableFuture<Boolean> outcome = node.loop.transferLeadership(2, reason);
    node.settle();
    leadFor(15);
    assertFalse(outcome.join());
    follow(2);
    follow(3);
    assertEquals(List.of(2L), node.successors);
    assertEquals(List.of(reason), node.handOvers);
  }

  @Test
  void aTransferThatAnotherMemberAskedForIsReported() {
    leadConnected();
    acknowledge(2);
    node.loop.step(new Message.TransferLeader(2, 1, node.loop.view().term()));
    node.settle();
    follow(2);
    assertEquals(List.of(TransferReason.REQUESTED), node.handOvers);
  }

  @Test
  void anElectionLongAfterAFailedTransferIsNoTransfer() {
    leadConnected();
    acknowledge(2);
    var _ = transfer();
    leadFor(31);
    follow(2);
    assertEquals(List.of(), node.successors);
    assertEquals(List.of(), node.handOvers);
  }

  @Test
  void theOutcomeWaitsForWhatIsSentToTheSuccessor() {
    leadConnected();
    acknowledge(2);
    node.sentToSuccessor = new CompletableFuture<>();
    CompletableFuture<Boolean> outcome = transfer();
    follow(2);
    assertFalse(outcome.isDone());
    node.sentToSuccessor.complete(null);
    assertTrue(outcome.join());
  }

  @Test
  void aFollowerHasNothingToHandOver() {
    assertFalse(transfer().join());
    node.loop.step(new Message.Heartbeat(2, 1, 5, 0, Bytes.EMPTY));
    node.settle();
    assertTrue(transfer().join());
  }
}
