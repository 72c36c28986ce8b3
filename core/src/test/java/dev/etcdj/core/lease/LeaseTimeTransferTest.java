package dev.etcdj.core.lease;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.FixedMembership;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.raft.Role;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a lease keeps its remaining time across a leadership transfer, where etcd restarts it
/// (LEASE-75), and never ends before what a client was told.
///
/// Method: two lessors with one manual clock. The test decides when the times arrive.
class LeaseTimeTransferTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long CLUSTER = 7;
  private static final long LEASE = 5;

  private long nanos = -50 * SECOND;
  private final Timers timers = new Timers(() -> nanos, () -> {});
  private final Node old = new Node(1);
  private final Node next = new Node(2);
  private PeerCalls network = (_, _, body, _, answer) -> next.handOver.serve(body, answer);

  private final class Node {
    final long id;
    final Backend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    final LeaseStore leases = new LeaseStore(2);
    final Lessor lessor;
    final LeaseTimeTransfer handOver;
    long applied;

    Node(long id) {
      this.id = id;
      lessor = new Lessor(leases, () -> applied, () -> nanos, SECOND, Long.MAX_VALUE);
      leases.listen(lessor);
      List<Member> members = List.of(new Member(2, "m2", List.of("m2"), List.of(), false));
      handOver =
          new LeaseTimeTransfer(
              lessor,
              new FixedMembership(id, CLUSTER, members, Set.of()),
              (url, path, body, timeout, answer) -> network.post(url, path, body, timeout, answer),
              timers,
              SECOND);
    }

    void apply(Consumer<WriteBatch> entry) {
      WriteBatch batch = backend.begin();
      entry.accept(batch);
      Meta.putConsistentIndex(batch, applied + 1);
      batch.publish();
      applied++;
    }

    void grant(long ttlSeconds) {
      apply(batch -> leases.grant(LEASE, ttlSeconds, batch));
    }

    void restart() {
      try (ReadView view = backend.read()) {
        leases.load(view);
      }
    }

    void lead(long term) {
      lessor.leadershipChanged(new RaftView(id, id, Role.LEADER, term, 0, 0));
      assertTrue(lessor.termBegan(term));
    }
  }

  @BeforeEach
  void aLeaseHasTwentyOfSixtySecondsLeft() {
    old.lead(1);
    old.grant(60);
    next.grant(60);
    nanos += 40 * SECOND;
  }

  private void transfer() {
    CompletableFuture<Void> sent = old.handOver.send(2);
    timers.doWork();
    assertTrue(sent.isDone());
  }

  private void assertExpiresAfter(long seconds) {
    nanos += seconds * SECOND - 1;
    assertEquals(List.of(), next.lessor.takeOverdue(1, SECOND));
    nanos++;
    assertEquals(List.of(LEASE), next.lessor.takeOverdue(1, SECOND));
  }

  @Test
  void theTimeOfTheElectionDoesNotCount() {
    transfer();
    assertInstanceOf(LeaseOutcome.Unavailable.class, old.lessor.renew(LEASE));
    next.lessor.leadershipChanged(new RaftView(2, 0, Role.CANDIDATE, 2, 0, 0));
    nanos += 3 * SECOND;
    next.lead(2);
    assertExpiresAfter(20);
  }

  @Test
  void theTimesMayArriveAfterThePromotion() {
    next.restart();
    next.lead(2);
    transfer();
    assertExpiresAfter(20);
  }

  @Test
  void aLeaseThatIsAboutToExpireGetsAnElectionTimeoutMore() {
    nanos += 19 * SECOND;
    transfer();
    next.lead(2);
    assertExpiresAfter(2);
  }

  /// Passes the times through the wire format, to the leader of `term`.
  private static void pass(Node from, Node to, long term) {
    byte[] body = from.lessor.resign().encode(CLUSTER, 0);
    assertTrue(to.lessor.inherit(requireNonNull(RemainingTimes.decode(CLUSTER, body))));
    to.lead(term);
    assertFalse(from.lessor.termBegan(term));
  }

  @Test
  void frequentTransfersAddOnlyOneElectionTimeout() {
    pass(old, next, 2);
    for (long term = 3; term < 83; term += 2) {
      nanos += SECOND / 2;
      pass(next, old, term);
      pass(old, next, term + 1);
    }
    assertExpiresAfter(1);
  }

  @Test
  void aRenewedLeaseIsExtendedAgain() {
    nanos += 19 * SECOND;
    pass(old, next, 2);
    pass(next, old, 3);
    assertEquals(new LeaseOutcome.Found<>(new Renewal(60, nanos)), old.lessor.renew(LEASE));
    nanos += 59 * SECOND;
    pass(old, next, 4);
    assertExpiresAfter(2);
  }

  @Test
  void aRenewalByTheSuccessorStands() {
    next.lead(2);
    assertEquals(new LeaseOutcome.Found<>(new Renewal(60, nanos)), next.lessor.renew(LEASE));
    transfer();
    // The renewal keeps the election timeout that the promotion has added.
    assertEquals(61, next.lessor.timeToLive(LEASE, false).remainingSeconds());
  }

  @Test
  void aTimeToLiveThatAClientWasToldStands() {
    next.lead(2);
    assertEquals(61, next.lessor.timeToLive(LEASE, false).remainingSeconds());
    transfer();
    assertExpiresAfter(61);
  }

  @Test
  void aQueryWaitsForTheTimesOnlyAfterATransferAndAtMostAnElectionTimeout() {
    next.lead(2);
    assertFalse(next.lessor.awaitsRemainingTime(LEASE));
    next.lessor.expectRemainingTimes(1);
    assertTrue(next.lessor.awaitsRemainingTime(LEASE));
    transfer();
    assertFalse(next.lessor.awaitsRemainingTime(LEASE));

    old.lessor.expectRemainingTimes(2);
    assertFalse(old.lessor.termBegan(2));
    old.lead(3);
    assertTrue(old.lessor.awaitsRemainingTime(LEASE));
    nanos += SECOND;
    assertFalse(old.lessor.awaitsRemainingTime(LEASE));
  }

  @Test
  void aLeaderInBetweenMayHaveRenewedTheLease() {
    assertFalse(next.lessor.termBegan(1));
    transfer();
    assertFalse(next.lessor.termBegan(2));
    next.lead(3);
    assertExpiresAfter(61);
  }

  @Test
  void aTermWithoutALeaderChangesNothing() {
    assertFalse(next.lessor.termBegan(1));
    transfer();
    next.lead(4);
    assertExpiresAfter(20);
  }

  @Test
  void aSnapshotMayHideALeaderInBetween() {
    assertFalse(next.lessor.termBegan(1));
    transfer();
    next.restart();
    next.lead(3);
    assertExpiresAfter(61);
  }

  @Test
  void theTimesGoToWhoeverWinsTheElection() {
    var _ = old.handOver.send(3);
    old.handOver.leadershipChanged(new RaftView(1, 2, Role.FOLLOWER, 2, 0, 0));
    timers.doWork();
    next.lead(2);
    assertExpiresAfter(20);
  }

  @Test
  void aLeaderThatIsElectedAgainKeepsItsOwnTimes() {
    transfer();
    old.handOver.leadershipChanged(new RaftView(1, 1, Role.LEADER, 3, 0, 0));
    old.lead(3);
    assertEquals(20, old.lessor.timeToLive(LEASE, false).remainingSeconds());
  }

  @Test
  void lateTimesOfAnEarlierTermAreRefused() {
    next.lead(3);
    assertFalse(next.lessor.inherit(old.lessor.resign()));
    assertExpiresAfter(61);
  }

  /// A leader with a stalled disk commits entries that it does not apply.
  @Test
  void aNewLeaseWithTheSameIdKeepsItsTime() {
    next.apply(batch -> next.leases.remove(LEASE, batch));
    next.grant(90);
    transfer();
    next.lead(2);
    assertExpiresAfter(91);
  }

  @Test
  void aNewLeaseWithTheSameIdKeepsItsTimeAfterARestart() {
    next.apply(batch -> next.leases.remove(LEASE, batch));
    next.grant(90);
    next.restart();
    transfer();
    next.lead(2);
    assertExpiresAfter(91);
  }

  @Test
  void manyLeasesTravelInRequestsThatThePeerPortAccepts() {
    for (Node node : List.of(old, next)) {
      node.apply(
          batch -> {
            for (long id = 100; id < 9_100; id++) {
              node.leases.grant(id, 60, batch);
            }
          });
    }
    nanos += 50 * SECOND;
    PeerCalls direct = network;
    network =
        (url, path, body, timeout, answer) -> {
          assertTrue(body.length <= 64 << 10);
          direct.post(url, path, body, timeout, answer);
        };
    transfer();
    next.lead(2);
    nanos += 10 * SECOND;
    assertEquals(9_001, next.lessor.takeOverdue(10_000, SECOND).size());
  }

  @Test
  void aSuccessorThatIsEtcdOrIsSilentDoesNotHoldUpAShutdown() {
    network = (_, _, _, _, answer) -> answer.done(404, new byte[0]);
    transfer();
    old.lead(3);
    network = (_, _, _, _, _) -> {};
    CompletableFuture<Void> sent = old.handOver.send(2);
    timers.doWork();
    assertFalse(sent.isDone());
    nanos += SECOND / 2;
    timers.doWork();
    assertTrue(sent.isDone());
  }

  private int status(byte[] body) {
    int[] status = {0};
    next.handOver.serve(body, (code, _) -> status[0] = code);
    return status[0];
  }

  @Test
  void malformedForeignAndSurplusRequestsAreRefused() {
    RemainingTimes times = old.lessor.resign();
    assertEquals(400, status(new byte[25]));
    assertEquals(400, status(times.encode(CLUSTER + 1, 0)));
    assertEquals(200, status(times.encode(CLUSTER, 0)));
    assertEquals(200, status(times.encode(CLUSTER, 0)));
    assertEquals(409, status(times.encode(CLUSTER, 0)));
  }
}
