package dev.etcdj.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.message.ReadConfirmation;
import dev.etcdj.raft.script.TextCodec;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a leader confirms a read by its lease only while nobody else can be elected.
///
/// Method: node 1 leads, and the test moves the clock. Source: thesis §6.4.1, ADR 36.
class LeaseReadTest {
  private static final long PROMISE = 1_000;
  private static final long LEASE = 800;

  /// Overflows during the tests, as a monotonic clock may.
  private long nanos = Long.MAX_VALUE - 500;

  private TestNet net = cluster(PROMISE, PROMISE, PROMISE);

  @Test
  void theLeaseEndsByTheClockAndTheFallbackRenewsIt() {
    nanos += LEASE - 1;
    assertEquals(List.of(ReadConfirmation.LEASE), net.read(1));
    nanos++;
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(1));
    assertEquals(List.of(ReadConfirmation.LEASE), net.read(1));
  }

  @Test
  void theLeaseRunsFromTheSendingOfTheHeartbeat() {
    net.node(1).tick();
    net.takeMessages(1).forEach(beat -> net.node((int) beat.to()).step(beat));
    nanos += LEASE;
    net.settle();
    net.cut(1);
    assertEquals(List.of(), net.read(1));
  }

  @Test
  void theVotersDecideHowLongTheLeaseLasts() {
    net = cluster(10 * PROMISE, 5 * PROMISE, PROMISE, 0, 0);
    assertEquals(List.of(ReadConfirmation.LEASE), net.read(5));
    nanos += LEASE;
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(5));
  }

  @Test
  void aLeaseNeedsTheSettingOnTheLeaderAndAQuorum() {
    net = cluster(PROMISE, 0, 0);
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(1));
    net = cluster(0, PROMISE, PROMISE);
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(1));
    assertFalse(net.node(2).isBoundByPromise());
  }

  @Test
  void aLearnersPromiseDoesNotCount() {
    net = cluster(PROMISE, 0, 0, PROMISE);
    net.node(1).applyConfChange(change(ConfChange.Kind.ADD_LEARNER_NODE, 4));
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(1));
  }

  @Test
  void aPromiseOutlivesTheLeaderTheTermAndAnyTicks() {
    net = cluster(PROMISE, PROMISE, 0);
    net.cut(1);
    net.node(2).forgetLeader();
    net.node(2).step(new Message.AppendResponse(3, 2, 2, 0, false, 0, 0));
    net.node(3).campaign();
    net.node(2).campaign();
    net.settle();
    nanos += PROMISE - 1;
    for (int i = 0; i < 100; i++) {
      net.node(2).tick();
    }
    net.settle();
    assertEquals(Role.FOLLOWER, net.role(2));
    assertEquals(Role.CANDIDATE, net.role(3));

    nanos++;
    net.node(2).tick();
    net.settle();
    assertEquals(Role.LEADER, net.role(3), "the request was kept");
  }

  @Test
  void aLateTimeoutNowFindsNoLease() {
    net.node(1).transferLeader(2);
    List<Message> late = net.takeMessages(1);
    while (net.node(1).isTransferringLeadership()) {
      heartbeat(net);
    }
    heartbeat(net);
    assertEquals(List.of(ReadConfirmation.QUORUM), net.read(1));

    net.cut(1);
    late.forEach(net.node(2)::step);
    net.settle();
    assertEquals(Role.LEADER, net.role(2), "a transfer does not wait for promises");
    assertEquals(List.of(), net.read(1));
  }

  @Test
  void aRestartedVoterWaitsEvenWithoutTheSetting() {
    RawNode restarted = new RawNode(config(2, net.log(2), 0, PROMISE));
    restarted.campaign();
    restarted.step(new Message.Vote(3, 2, 2, 1, 1, Bytes.EMPTY));
    restarted.tick();
    assertEquals(1, restarted.term());
    nanos += PROMISE;
    restarted.tick();
    assertEquals(3, restarted.status().hardState().vote());
  }

  @Test
  void aNodeThatHasAcknowledgedNothingPromisesNothing() {
    RawNode fresh = new RawNode(config(2, new MemoryLog(), PROMISE, 0));
    fresh.step(new Message.Heartbeat(1, 2, 1, 0, Bytes.EMPTY, 7));
    assertEquals(
        new Message.HeartbeatResponse(2, 1, 1, Bytes.EMPTY), fresh.ready().messages().getFirst());
  }

  @Test
  void anOnlyVoterDoesNotWait() {
    net = TestNet.withLogs((id, log) -> config(id, log, PROMISE, PROMISE), new long[1][0]);
    net.node(1).campaign();
    net.settle();
    assertEquals(List.of(ReadConfirmation.SINGLE_VOTER), net.read(1));
  }

  @Test
  void aLeaderHasNoLeaseDuringOrAfterItsRemoval() {
    net = cluster(PROMISE, PROMISE);
    assertTrue(TestHooks.holdsLease(net.node(1)));
    ConfChange removal = change(ConfChange.Kind.REMOVE_NODE, 1);
    net.node(1).proposeConfChange(removal);
    assertFalse(TestHooks.holdsLease(net.node(1)));
    net.settle();
    net.node(1).applyConfChange(removal);
    assertFalse(TestHooks.holdsLease(net.node(1)));
  }

  private static ConfChange change(ConfChange.Kind kind, long id) {
    return ConfChange.single(kind, id, 0, Bytes.EMPTY);
  }

  private TestNet cluster(long... promises) {
    TestNet made =
        TestNet.withLogs(
            (id, log) -> config(id, log, promises[id.intValue() - 1], 0),
            new long[promises.length][0]);
    made.node(1).campaign();
    made.settle();
    heartbeat(made);
    return made;
  }

  private static void heartbeat(TestNet cluster) {
    cluster.node(1).tick();
    cluster.settle();
  }

  private RaftConfig config(long id, MemoryLog log, long promiseNanos, long startWaitNanos) {
    return RaftConfig.builder(id, log, new TextCodec(), _ -> 0)
        .preVote(false)
        .lease(new RaftConfig.Lease(() -> nanos, promiseNanos, startWaitNanos))
        .build();
  }
}
