package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.wal.WalAppend;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Durable before visible (RAFT-13, RAFT-114), seen at the loop's seams: what leaves, and when,
/// against what the log writer has said is durable.
class RaftLoopTest {
  private static final Bytes DATA = Bytes.wrap(new byte[] {1});

  private static <T extends Message> List<T> of(Class<T> type, List<Message> messages) {
    return messages.stream().filter(type::isInstance).map(type::cast).toList();
  }

  @Test
  void noVoteLeavesBeforeItIsDurable() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(new Message.Vote(2, 1, 5, 0, 0, Bytes.EMPTY));
    node.settle();
    assertEquals(1, node.unsynced.size());
    assertEquals(WalAppend.Promise.DURABLE, node.unsynced.getFirst().promise());
    assertEquals(List.of(), of(Message.VoteResponse.class, node.sent));
    node.sync();
    List<Message.VoteResponse> votes = of(Message.VoteResponse.class, node.sent);
    assertEquals(1, votes.size());
    assertFalse(votes.getFirst().reject());
  }

  /// A first start asks every few milliseconds, however slow the disk is.
  @Test
  void aCampaignThatWaitsForTheDiskIsNotBegunAgain() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(new Message.Vote(2, 1, 5, 0, 0, Bytes.EMPTY));
    node.settle();
    for (int i = 0; i < 5; i++) {
      node.loop.campaign();
      node.settle();
    }
    assertEquals(2, of(Message.PreVote.class, node.sent).size());
  }

  /// Peers with a slow disk respond late, and each campaign is a line in the log.
  @Test
  void aCampaignWithoutResponsesIsRepeatedLessAndLessOften() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    for (int i = 0; i < 100; i++) {
      node.loop.campaign();
      node.settle();
    }
    int peers = 2;
    assertEquals(7 * peers, of(Message.PreVote.class, node.sent).size());
  }

  @Test
  void noAppendResponseLeavesBeforeItsEntriesAreDurable() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(
        new Message.Append(2, 1, 1, 0, 0, List.of(new Entry(1, 1, EntryType.NORMAL, DATA)), 0));
    node.settle();
    assertEquals(List.of(), of(Message.AppendResponse.class, node.sent));
    node.sync();
    List<Message.AppendResponse> responses = of(Message.AppendResponse.class, node.sent);
    assertEquals(1, responses.getLast().index());
    assertFalse(responses.getLast().reject());
  }

  /// A disk or a pause that keeps the loop for more than a tick makes a leader's heartbeats late.
  @Test
  void lateHeartbeatsOfALeaderAreCounted() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    node.tick(3);
    assertEquals(0, node.loop.lateHeartbeats());
    node.nanos += 3 * LoopHarness.TICK;
    node.settle();
    assertEquals(1, node.loop.lateHeartbeats());
  }

  /// What an operator reads off the stages of a write.
  @Test
  void committedEntriesSayWhenTheyPassedWhichStage() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    long appended = ++node.nanos;
    node.propose("a");
    long durable = node.nanos += 7;
    node.sync();
    var entries = (ApplyTask.Entries) node.toApply.getLast();
    assertEquals(new EntryTimes(appended, durable, durable), entries.times());
  }

  private static Message.Append append(long index, long commit, Entry... entries) {
    return new Message.Append(2, 1, 1, index == 0 ? 0 : 1, index, List.of(entries), commit);
  }

  @Test
  void aWriteThatWaitsOnlyForTheNetworkIsNoContention() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(append(0, 0, new Entry(1, 1, EntryType.NORMAL, DATA)));
    node.settle();
    assertTrue(node.loop.hasWaitingWrites(0), "it waits for the WAL");
    node.sync();
    assertFalse(node.loop.hasWaitingWrites(0), "it waits for the leader's commit index");
    node.loop.step(append(1, 1));
    node.settle();
    assertTrue(node.loop.hasWaitingWrites(0), "it waits to be applied");
    assertFalse(node.loop.hasWaitingWrites(1));
  }

  /// A follower learns of every commit by an append without entries: a sync for each would double
  /// its syncs.
  @Test
  void aCommitIndexAloneIsAnsweredWithoutASync() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(append(0, 0, new Entry(1, 1, EntryType.NORMAL, DATA)));
    node.settle();
    node.sync();
    node.sent.clear();
    node.loop.step(append(1, 1));
    node.settle();
    assertEquals(1, of(Message.AppendResponse.class, node.sent).getFirst().index());
    assertEquals(WalAppend.Promise.NONE, node.unsynced.getFirst().promise());
    assertEquals(1, node.apply().size());
    node.sync();
    assertEquals(1, node.log.initialState().hardState().commit());
    assertEquals(1, of(Message.AppendResponse.class, node.sent).size(), "answered twice");
  }

  @Test
  void aCommitIndexIsNotAnsweredBeforeEarlierEntriesAreDurable() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(append(0, 0, new Entry(1, 1, EntryType.NORMAL, DATA)));
    node.settle();
    node.loop.step(append(1, 1));
    node.settle();
    assertEquals(List.of(), of(Message.AppendResponse.class, node.sent));
    assertEquals(
        List.of(WalAppend.Promise.DURABLE, WalAppend.Promise.ORDERED),
        node.unsynced.stream().map(WalAppend::promise).toList());
    node.sync();
    assertEquals(
        List.of(1L, 1L),
        of(Message.AppendResponse.class, node.sent).stream()
            .map(Message.AppendResponse::index)
            .toList());
  }

  /// Two switches between threads less for a lone client; many are better off proposed together.
  @Test
  void onlyALoneProposalIsTakenThroughRaftByItsClient() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    int invocations = node.invocations;
    int wakes = node.wakes;
    node.propose("a");
    assertEquals(invocations + 1, node.invocations);
    node.propose("b");
    assertEquals(invocations + 1, node.invocations, "while another is on its way");
    assertEquals(wakes + 1, node.wakes);
    node.sync();
    node.propose("c");
    assertEquals(invocations + 2, node.invocations);
  }

  @Test
  void aLeadersOwnEntryCountsOnlyOnceDurable() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    assertTrue(node.loop.view().isLeader());
    assertTrue(node.propose("a"));
    assertEquals(List.of(), node.apply(), "applied before it was durable");
    node.sync();
    assertEquals(1, node.apply().size());
  }

  @Test
  void proposalsThatWaitTogetherAreOneAppend() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    for (int i = 0; i < 50; i++) {
      node.loop.propose(DATA, () -> {});
    }
    node.settle();
    assertEquals(1, node.unsynced.size());
    assertEquals(50, node.unsynced.getFirst().entries().size());
  }

  /// A lone put costs the loop two turns: one for the proposal, one for its sync. That it is
  /// applied is seen in the next.
  @Test
  void whatIsAppliedWakesNobody() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    node.propose("a");
    node.sync();
    int before = node.wakes;
    assertEquals(1, node.apply().size());
    assertEquals(before, node.wakes);
  }

  /// Raft hands out at most so many bytes that are not applied yet; then applying must wake it.
  @Test
  void whatRaftWaitsForWakesIt() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    for (int i = 0; i < 3; i++) {
      node.propose("x".repeat(700_000));
    }
    node.sync();
    int before = node.wakes;
    assertEquals(3, node.apply().size());
    assertTrue(node.wakes > before);
  }

  @Test
  void aStalledDiskStopsProposalsButNotHeartbeats() {
    LoopHarness node = new LoopHarness(1L, 2L);
    electAgainstTwo(node);
    node.logCapacity = node.unsynced.size() + 1;
    for (int i = 0; i < 500; i++) {
      node.propose("x" + i);
    }
    assertFalse(node.propose("one more"), "the inbox must be full by now");
    node.sent.clear();
    node.tick(3);
    assertFalse(of(Message.Heartbeat.class, node.sent).isEmpty());
  }

  /// Else it could not hand over, and its followers would have to wait for their timeout.
  @Test
  void forwardedProposalsDoNotSilenceALeaderWhoseDiskStalls() {
    LoopHarness node = new LoopHarness(1L, 2L);
    electAgainstTwo(node);
    node.logCapacity = node.unsynced.size() + 1;
    List<Entry> entries = List.of(new Entry(0, 0, EntryType.NORMAL, DATA));
    for (int i = 0; i < 2_000; i++) {
      node.loop.step(new Message.Propose(2, 1, node.loop.view().term(), entries));
      node.settle();
    }
    node.sent.clear();
    node.tick(3);
    assertFalse(of(Message.Heartbeat.class, node.sent).isEmpty());
  }

  /// A leader's snapshot that is installed keeps the apply loop busy for as long as it is large.
  @Test
  void aBusyApplyLoopStopsNeitherAcknowledgementsNorHeartbeats() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.applyCapacity = 1;
    for (int index = 1; index <= 500; index++) {
      node.loop.step(append(index - 1, index - 1, new Entry(1, index, EntryType.NORMAL, DATA)));
      node.settle();
      node.sync();
    }
    assertEquals(500, of(Message.AppendResponse.class, node.sent).getLast().index());
    node.sent.clear();
    node.loop.step(List.of(new Message.Heartbeat(2, 1, 1, 500, Bytes.EMPTY)));
    node.settle();
    assertEquals(1, of(Message.HeartbeatResponse.class, node.sent).size());
    node.applyCapacity = Integer.MAX_VALUE;
    int applied = 0;
    for (int now = -1; now != applied; ) {
      now = applied;
      applied += node.apply().size();
      node.tick(1);
    }
    assertEquals(500, applied);
  }

  @Test
  void itsProposalQueueIsBounded() {
    LoopHarness leaderless = new LoopHarness(1L, 2L);
    for (int i = 0; i < 64; i++) {
      assertTrue(leaderless.loop.propose(DATA, () -> {}));
    }
    assertFalse(leaderless.loop.propose(DATA, () -> {}));
  }

  @Test
  void itTellsHowLongTheLogWaitsForItsDisk() {
    LoopHarness node = new LoopHarness(1L, 2L);
    electAgainstTwo(node);
    node.sync();
    node.tick(3);
    assertEquals(0, node.loop.syncStallNanos());
    node.propose("x");
    node.tick(3);
    node.propose("y");
    node.tick(1);
    assertEquals(4 * LoopHarness.TICK, node.loop.syncStallNanos());
    node.sync();
    node.tick(1);
    assertEquals(0, node.loop.syncStallNanos());
  }

  /// Else a write would take effect minutes after its client was told that it had timed out.
  @Test
  void whatNobodyWaitsForAnyMoreIsNotProposed() {
    LoopHarness node = new LoopHarness(1L);
    node.loop.propose(
        DATA,
        new ProposalListener() {
          @Override
          public void dropped() {}

          @Override
          public boolean mayProposeIn(long term) {
            return false;
          }
        });
    node.lead();
    node.sync();
    assertEquals(1, node.log.lastIndex());
  }

  @Test
  void proposalsWaitForALeaderInsteadOfFailing() {
    LoopHarness node = new LoopHarness(1L);
    boolean[] dropped = {false};
    node.loop.propose(DATA, () -> dropped[0] = true);
    node.settle();
    assertFalse(dropped[0]);
    node.lead();
    node.sync();
    node.apply();
    assertFalse(dropped[0]);
    assertEquals(2, node.log.lastIndex());
  }

  /// KV-28: without a leader, more proposals may end than the queue has places.
  @Test
  void proposalsThatHaveEndedLeaveTheQueueWithoutALeader() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    ProposalListener ended =
        new ProposalListener() {
          @Override
          public void dropped() {}

          @Override
          public boolean hasEnded() {
            return true;
          }
        };
    assertTrue(node.loop.propose(DATA, () -> {}));
    for (int round = 0; round < 3; round++) {
      int queued = 0;
      while (node.loop.propose(DATA, ended)) {
        queued++;
      }
      assertTrue(queued > 0, "round " + round);
      node.tick(1);
    }

    node.loop.step(new Message.Heartbeat(2, 1, 1, 0, Bytes.EMPTY));
    node.settle();
    assertEquals(1, of(Message.Propose.class, node.sent).getFirst().entries().size());
  }

  /// No mark lies past what the store has durably committed, and no segment is released before
  /// the mark itself is durable (RAFT-151).
  @Test
  void theLogIsReleasedOnlyBehindADurableMark() {
    LoopHarness node = new LoopHarness(5, List.of(1L));
    node.lead();
    for (int i = 0; i < 10; i++) {
      node.propose("x" + i);
      node.sync();
      node.apply();
    }
    assertEquals(1, node.checkpoints.size(), "one checkpoint at a time");
    assertEquals(List.of(), node.released);
    node.checkpoints.getFirst().complete(new Checkpoint(7, 1, ConfState.ofVoters(List.of(1L))));
    node.settle();
    assertEquals(7, node.unsynced.getLast().snapshot().index());
    assertEquals(List.of(), node.released);
    node.sync();
    assertEquals(List.of(7L), node.released);
  }

  /// Without it a member of etcd that joins an idle cluster may never serve (`MixedClusterTest`).
  @Test
  void anEntryFollowsASnapshotThatHasArrived() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    electAgainstTwo(node);
    acknowledge(node, 1);
    long last = node.log.lastIndex();

    node.loop.reportSnapshot(3, true);
    node.settle();
    node.sync();
    assertEquals(last, node.log.lastIndex(), "it did not arrive");

    node.loop.reportSnapshot(3, false);
    node.settle();
    node.sync();
    assertEquals(last + 1, node.log.lastIndex());
  }

  /// An empty entry would make a leader of etcd renew all leases.
  @Test
  void aFormerLeaderProposesNothingAfterItsSnapshot() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    node.loop.step(new Message.Heartbeat(2, 1, 1, 0, Bytes.EMPTY));
    node.settle();
    node.sync();

    node.loop.reportSnapshot(3, false);
    node.settle();
    assertEquals(List.of(), of(Message.Propose.class, node.sent));
  }

  /// Whoever is sent a snapshot takes its configuration for that of the cluster.
  @Test
  void afterAnInstallTheLogIsCutWithTheConfigurationThatTheSnapshotBrought() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    ConfState brought = ConfState.ofVoters(List.of(1L, 2L, 4L));
    node.loop.step(new Message.InstallSnapshot(2, 1, 1, new Snapshot(50, 1, brought, Bytes.EMPTY)));
    node.settle();
    node.sync();
    node.apply();
    for (long index = 51; index <= 200; index++) {
      Entry entry = new Entry(1, index, EntryType.NORMAL, Bytes.EMPTY);
      node.loop.step(new Message.Append(2, 1, 1, 1, index - 1, List.of(entry), index));
      node.settle();
      node.sync();
      node.apply();
    }
    assertTrue(node.walLog.firstIndex() > 51, "nothing was cut");
    assertEquals(new Snapshot(200, 1, brought, Bytes.EMPTY), node.walLog.snapshot());
  }

  private static void acknowledge(LoopHarness node, int proposals) {
    for (int i = 0; i < proposals; i++) {
      node.propose("p" + i);
      node.sync();
      node.loop.step(
          new Message.AppendResponse(
              2, 1, node.loop.view().term(), node.log.lastIndex(), false, 0, 0));
      node.settle();
      node.sync();
      node.apply();
    }
  }

  static void electAgainstTwo(LoopHarness node) {
    node.tick(12);
    node.sync();
    for (Message message : List.copyOf(node.sent)) {
      if (message instanceof Message.PreVote pre) {
        node.loop.step(new Message.PreVoteResponse(2, 1, pre.term(), false));
      }
    }
    node.settle();
    node.sync();
    for (Message message : List.copyOf(node.sent)) {
      if (message instanceof Message.Vote vote) {
        node.loop.step(new Message.VoteResponse(2, 1, vote.term(), false));
      }
    }
    node.settle();
    assertTrue(node.loop.view().isLeader());
  }

  @Test
  void aPauseIsRememberedForTwoElectionTimeouts() {
    LoopHarness node = new LoopHarness(1L);
    node.lead();
    assertFalse(node.loop.mayHaveSuccessor());
    node.nanos += 5 * LoopHarness.TICK;
    node.settle();
    node.tick(18);
    assertTrue(node.loop.mayHaveSuccessor());
    node.tick(2);
    assertFalse(node.loop.mayHaveSuccessor());
  }
}
