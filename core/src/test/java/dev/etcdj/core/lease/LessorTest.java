package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.Role;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees what a lease lives through, under a manual clock. Source:
/// testing/conformance/rules/lease.md. Replay the random part with `-Dseed=`.
class LessorTest {
  private static final long SECOND = 1_000_000_000L;

  private final AtomicLong nanos = new AtomicLong(-50 * SECOND);
  private final Backend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
  private final LeaseStore leases = new LeaseStore(2);
  private final Lessor lessor = over(leases);

  private Lessor over(LeaseStore store) {
    Lessor made = new Lessor(store, () -> 0, nanos::get, SECOND, 300 * SECOND);
    store.listen(made);
    return made;
  }

  private void inUnit(Consumer<WriteBatch> change) {
    WriteBatch unit = backend.begin();
    change.accept(unit);
    unit.publish();
  }

  private static RaftView view(boolean leader, long term) {
    return new RaftView(1, leader ? 1 : 2, leader ? Role.LEADER : Role.FOLLOWER, term, 0, 0);
  }

  private void lead(long term) {
    lessor.leadershipChanged(view(true, term));
    assertTrue(lessor.termBegan(term));
  }

  private String renew(long id) {
    return switch (lessor.renew(id)) {
      case LeaseOutcome.Found(Renewal renewal) -> "RENEWED " + renewal.ttlSeconds();
      case LeaseOutcome.NotFound() -> "NOT_FOUND";
      case LeaseOutcome.Unavailable(RpcError why) ->
          why == RpcError.NOT_PRIMARY_LESSOR ? "NOT_PRIMARY" : "waits";
    };
  }

  private static RpcError refused(Runnable call) {
    EtcdException thrown = assertThrows(EtcdException.class, call::run);
    for (RpcError error : RpcError.values()) {
      if (error.text().equals(thrown.text())) {
        return error;
      }
    }
    throw new AssertionError(thrown);
  }

  @Test
  void grantRules() {
    // LEASE-13, LIM-60
    assertEquals(2, LeaseStore.minTtlSeconds(1_000));
    assertEquals(8, LeaseStore.minTtlSeconds(5_000));
    inUnit(unit -> assertEquals(2, leases.grant(1, -7, unit)));
    inUnit(unit -> assertEquals(9_000_000_000L, leases.grant(-3, 9_000_000_000L, unit)));
    // LEASE-12, LEASE-14
    inUnit(
        unit -> {
          assertEquals(
              RpcError.LEASE_TTL_TOO_LARGE, refused(() -> leases.grant(2, 9_000_000_001L, unit)));
          assertEquals(RpcError.LEASE_EXIST, refused(() -> leases.grant(1, 5, unit)));
        });
    assertTrue(leases.exists(1) && leases.exists(-3) && !leases.exists(2));
  }

  @Test
  void onlyALeaderExpires() {
    inUnit(unit -> leases.grant(1, 10, unit));
    nanos.addAndGet(100 * SECOND);
    assertFalse(lessor.hasOverdue());
    assertEquals(List.of(), lessor.takeOverdue(10, SECOND));
    assertEquals("NOT_PRIMARY", renew(1));
    // LEASE-75: full TTL and an election timeout from the promotion on.
    lead(3);
    nanos.addAndGet(11 * SECOND - 1);
    assertEquals(List.of(), lessor.takeOverdue(10, SECOND));
    nanos.incrementAndGet();
    assertEquals(List.of(1L), lessor.takeOverdue(10, 7 * SECOND));
    // LEASE-37: offered again later, and not before.
    assertEquals(List.of(), lessor.takeOverdue(10, 7 * SECOND));
    nanos.addAndGet(7 * SECOND);
    assertEquals(List.of(1L), lessor.takeOverdue(10, 7 * SECOND));
    // LEASE-77
    lessor.leadershipChanged(view(false, 4));
    nanos.addAndGet(100 * SECOND);
    assertEquals(List.of(), lessor.takeOverdue(10, SECOND));
  }

  /// The deposed leader may renew lease 1 during the first second. It does not know lease 2.
  @Test
  void aRenewalKeepsTheExtraTimeOfThePromotion() {
    inUnit(unit -> leases.grant(1, 10, unit));
    lead(3);
    inUnit(unit -> leases.grant(2, 10, unit));
    nanos.addAndGet(SECOND / 4);
    assertEquals("RENEWED 10", renew(1));
    assertEquals("RENEWED 10", renew(2));
    nanos.addAndGet(SECOND / 2);
    assertEquals(10, lessor.timeToLive(1, false).remainingSeconds());
    assertEquals(9, lessor.timeToLive(2, false).remainingSeconds());
    nanos.addAndGet(10 * SECOND - SECOND / 2);
    assertEquals(List.of(2L), lessor.takeOverdue(10, 7 * SECOND));
    nanos.addAndGet(3 * SECOND / 4 - 1);
    assertEquals(List.of(), lessor.takeOverdue(10, 7 * SECOND));
    nanos.incrementAndGet();
    assertEquals(List.of(1L), lessor.takeOverdue(10, 7 * SECOND));
  }

  @Test
  void anExpiredLeaseCountsUntilItsKeysAreDeleted() {
    lead(1);
    inUnit(unit -> leases.grant(1, 10, unit));
    leases.attach(ByteString.copyFromUtf8("a"), 1);
    nanos.addAndGet(10 * SECOND);
    assertTrue(lessor.hasExpired());
    leases.detachKeys(1);
    inUnit(unit -> leases.remove(1, unit));
    assertTrue(lessor.hasExpired());
    leases.keysDeleted();
    assertFalse(lessor.hasExpired());
  }

  @Test
  void keepAliveMovesExpiryButNeverResurrects() {
    lead(1);
    inUnit(unit -> leases.grant(1, 10, unit));
    nanos.addAndGet(9 * SECOND);
    assertEquals("RENEWED 10", renew(1));
    nanos.addAndGet(9 * SECOND);
    assertEquals(List.of(), lessor.takeOverdue(10, SECOND));
    assertEquals(1, lessor.timeToLive(1, false).remainingSeconds());
    nanos.addAndGet(SECOND);
    // LEASE-53, LEASE-62: overdue, alive until revoked.
    assertTrue(leases.exists(1));
    assertEquals(0, lessor.timeToLive(1, false).remainingSeconds());
    assertEquals("waits", renew(1));
    inUnit(unit -> leases.remove(1, unit));
    assertEquals("NOT_FOUND", renew(1));
  }

  @Test
  void aLatePromotionOfALostTermIsIgnored() {
    lessor.leadershipChanged(view(true, 5));
    lessor.leadershipChanged(view(false, 5));
    assertFalse(lessor.termBegan(5));
    assertEquals("NOT_PRIMARY", renew(1));
    // Won again before apply got to the first term's entry.
    lessor.leadershipChanged(view(true, 7));
    assertFalse(lessor.termBegan(5));
    assertEquals("NOT_PRIMARY", renew(1));
    assertTrue(lessor.termBegan(7));
    assertEquals("NOT_FOUND", renew(1));
    // Straight from one term to the next.
    lessor.leadershipChanged(view(true, 8));
    assertEquals("NOT_PRIMARY", renew(1));
  }

  private String takeCheckpoints(int max) {
    List<Lease> taken = lessor.takeCheckpoints(max);
    inUnit(
        unit ->
            taken.forEach(
                lease -> leases.checkpoint(lease.getID(), lease.getRemainingTTL(), unit)));
    lessor.checkpointsCompleted(taken, true);
    return taken.stream()
        .map(lease -> lease.getID() + ":" + lease.getRemainingTTL())
        .collect(Collectors.joining(" "));
  }

  /// LEASE-76, LEASE-81. Anything that is quadratic in their number would take minutes here.
  @Test
  @Timeout(60)
  void aHundredThousandLeasesLiveTheirLives() {
    int count = 100_000;
    lead(1);
    lessor.enableCheckpoints(true);
    for (long id = 1; id <= count; id++) {
      long granted = id;
      inUnit(unit -> leases.grant(granted, 1_000, unit));
      backend.doWork();
    }
    nanos.addAndGet(200 * SECOND);
    for (long id = 1; id <= count; id++) {
      assertEquals("RENEWED 1000", renew(id));
    }
    nanos.addAndGet(600 * SECOND);
    while (lessor.hasCheckpointsDue()) {
      takeCheckpoints(1_000);
      backend.doWork();
    }
    lead(2);
    nanos.addAndGet(399 * SECOND);
    assertEquals(List.of(), lessor.takeOverdue(count, SECOND));
    nanos.addAndGet(SECOND);
    assertEquals(count, Set.copyOf(lessor.takeOverdue(count, SECOND)).size());
  }

  private void leadWithLease(long ttlSeconds) {
    lead(1);
    lessor.enableCheckpoints(true);
    inUnit(unit -> leases.grant(1, ttlSeconds, unit));
  }

  /// Lets time pass, and returns the checkpoints that were written.
  private String run(int seconds) {
    List<String> written = new ArrayList<>();
    for (int i = 0; i < 2 * seconds; i++) {
      nanos.addAndGet(SECOND / 2);
      written.add(takeCheckpoints(10));
    }
    written.removeIf(String::isEmpty);
    return String.join(" ", written);
  }

  private void failOver(long term, long downSeconds) {
    lessor.leadershipChanged(new RaftView(1, 0, Role.CANDIDATE, term, 0, 0));
    nanos.addAndGet(downSeconds * SECOND);
    lead(term);
  }

  private long secondsLeft() {
    return lessor.timeToLive(1, false).remainingSeconds();
  }

  /// LEASE-81
  @Test
  void onlyALeaseThatIsNotRenewedIsCheckpointed() {
    leadWithLease(60);
    for (int i = 0; i < 5; i++) {
      assertEquals("", run(31));
      assertEquals("RENEWED 60", renew(1));
    }
    assertEquals("1:28 1:22 1:16 1:10 1:4", run(100));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aLeaseOf60SecondsEndsWithin100WhenTheLeaderDiesEvery40(int electionSeconds) {
    long term = 1;
    lead(term);
    lessor.enableCheckpoints(true);
    for (int firstCrash = 1; firstCrash <= 40; firstCrash++) {
      inUnit(unit -> leases.grant(1, 60, unit));
      int age = 0;
      while (lessor.takeOverdue(1, SECOND).isEmpty() && age < 100) {
        run(1);
        if (++age % 40 == firstCrash % 40) {
          failOver(++term, electionSeconds);
          age += electionSeconds;
        }
      }
      assertTrue(age >= 60 && age < 100, age + " s with the first crash at " + firstCrash);
      inUnit(unit -> leases.remove(1, unit));
    }
  }

  /// LEASE-75, LEASE-82
  @Test
  void aFailoverCountsAndAnOutageDoesNot() {
    leadWithLease(60);
    run(34);
    failOver(2, 2);
    assertEquals(24, secondsLeft());
    assertEquals("1:24", run(1));
    failOver(3, 5);
    assertEquals(25, secondsLeft());
    // All members were frozen, and none noticed that there was no leader.
    nanos.addAndGet(500 * SECOND);
    failOver(4, 0);
    assertEquals(25, secondsLeft());
    run(24);
    failOver(5, 2);
    assertEquals(4, secondsLeft());
  }

  @Test
  void aLongLeaseRunsDownUnderLeadersThatLastLessThanHalfOfIt() {
    leadWithLease(3_600);
    assertEquals("RENEWED 3600", renew(1));
    assertEquals("", run(600));
    failOver(2, 0);
    assertEquals("1:3301 1:3001", run(600));
  }

  /// LEASE-81
  @Test
  void aLeaseThatWasNeverRenewedIsCheckpointedAfterFiveMinutes() {
    leadWithLease(3_600);
    assertEquals("", run(299));
    assertEquals("1:3300", run(1));
  }

  @Test
  void aMixedClusterKeepsNoCheckpoints() {
    leadWithLease(300);
    inUnit(unit -> leases.grant(2, 330, unit));
    assertEquals("1:140 2:154", run(176));
    lessor.enableCheckpoints(false);
    assertEquals("1:0 2:0", run(1));
    assertEquals("", run(70));
  }

  @Test
  void aNewLeaderOfAMixedClusterResetsTheCheckpointsThatItFinds() {
    inUnit(unit -> leases.grant(1, 3_600, unit));
    inUnit(unit -> leases.checkpoint(1, 900, unit));
    lead(1);
    assertEquals("1:0", run(1));
    assertEquals("", run(600));
  }

  /// LEASE-54, LEASE-84
  @Test
  void aRenewalWaitsForTheResetAndTheLeaseLivesMeanwhile() {
    leadWithLease(60);
    run(59);
    assertEquals("waits", renew(1));
    nanos.addAndGet(2 * SECOND);
    assertEquals(List.of(), lessor.takeOverdue(1, SECOND));
    assertEquals("1:0", takeCheckpoints(10));
    assertEquals("RENEWED 60", renew(1));
    failOver(2, 0);
    assertEquals(61, secondsLeft());
  }

  @Test
  void aCheckpointThatHasTimedOutMayStillCommit() {
    leadWithLease(60);
    nanos.addAndGet(40 * SECOND);
    List<Lease> taken = lessor.takeCheckpoints(10);
    assertEquals("waits", renew(1));
    lessor.checkpointsCompleted(taken, false);
    assertEquals("waits", renew(1));
    assertEquals("1:0", takeCheckpoints(10));
    assertEquals("RENEWED 60", renew(1));
  }

  @Test
  void aCheckpointDoesNotShortenANewLeaseWithTheSameId() {
    leadWithLease(60);
    nanos.addAndGet(50 * SECOND);
    assertEquals(1, lessor.takeCheckpoints(10).size());
    inUnit(unit -> leases.remove(1, unit));
    inUnit(unit -> leases.grant(1, 60, unit));
    assertTrue(lessor.hasResetsDue());
    assertEquals("waits", renew(1));
    inUnit(unit -> leases.checkpoint(1, 10, unit));
    inUnit(unit -> leases.checkpoint(99, 10, unit));
    failOver(2, 1);
    assertEquals(59, secondsLeft());
  }

  @Test
  void manyLeasesAreNotDelayedByAPromotion() {
    inUnit(
        unit -> {
          for (int id = 1; id <= 3_000; id++) {
            leases.grant(id, 10, unit);
          }
        });
    lead(1);
    // etcd spreads them (LEASE-76).
    nanos.addAndGet(11 * SECOND);
    assertEquals(3_000, lessor.takeOverdue(5_000, SECOND).size());
  }

  @Test
  void recordsSurviveAndKeysAreAttachedAgain() {
    inUnit(unit -> leases.grant(1, 10, unit));
    inUnit(unit -> leases.grant(-2, 1, unit));
    inUnit(unit -> leases.checkpoint(1, 4, unit));
    leases.attach(ByteString.copyFromUtf8("a"), 1);
    LeaseStore restarted = new LeaseStore(3);
    Lessor itsLessor = over(restarted);
    try (ReadView view = backend.read()) {
      restarted.load(view);
    }
    assertTrue(restarted.exists(1) && restarted.exists(-2));
    assertEquals(List.of(), restarted.keys(1));
    restarted.attach(ByteString.copyFromUtf8("a"), 1);
    // LEASE-24: a lease that no longer exists is ignored.
    restarted.attach(ByteString.copyFromUtf8("b"), 77);
    assertEquals(0, restarted.leaseOf(ByteString.copyFromUtf8("b")));
    itsLessor.leadershipChanged(view(true, 1));
    assertTrue(itsLessor.termBegan(1));
    // LEASE-13: a higher minimum does not change a stored lease; LEASE-75: the checkpoint counts.
    assertEquals(3, itsLessor.timeToLive(-2, false).remainingSeconds());
    assertEquals(5, itsLessor.timeToLive(1, false).remainingSeconds());
    assertEquals(List.of(-2L, 1L), itsLessor.ids());
  }

  @Test
  void keysMoveBetweenLeases() {
    inUnit(unit -> leases.grant(1, 10, unit));
    inUnit(unit -> leases.grant(2, 10, unit));
    for (String key : List.of("b", "a", "\u00ff")) {
      leases.attach(ByteString.copyFromUtf8(key), 1);
    }
    // LEASE-32: byte order.
    assertEquals(
        List.of("a", "b", "\u00ff"),
        leases.keys(1).stream().map(ByteString::toStringUtf8).toList());
    leases.attach(ByteString.copyFromUtf8("a"), 2);
    leases.attach(ByteString.copyFromUtf8("b"), 0);
    assertEquals(1, leases.keys(1).size());
    assertEquals(2, leases.leaseOf(ByteString.copyFromUtf8("a")));
    assertEquals(0, leases.leaseOf(ByteString.copyFromUtf8("b")));
    assertNull(leases.detachKeys(3));
  }

  /// Against a list: whatever is granted, renewed, revoked in any order, a lease is offered exactly
  /// when its time is over, and never one that is gone.
  @Test
  void randomLives() {
    long seed = Long.getLong("seed", 20_261);
    Random random = new Random(seed);
    Map<Long, Long> expiry = new HashMap<>();
    lead(1);
    for (int step = 0; step < 20_000; step++) {
      long id = 1 + random.nextInt(300);
      switch (random.nextInt(5)) {
        case 0 -> {
          if (!expiry.containsKey(id)) {
            long ttl = 2 + random.nextInt(50);
            inUnit(unit -> leases.grant(id, ttl, unit));
            expiry.put(id, nanos.get() + ttl * SECOND);
          }
        }
        case 1 -> {
          boolean alive = expiry.containsKey(id) && expiry.get(id) > nanos.get();
          String outcome = alive ? renew(id) : "";
          if (alive) {
            assertTrue(outcome.startsWith("RENEWED"), "seed " + seed + ": " + outcome);
            expiry.put(id, nanos.get() + Long.parseLong(outcome.substring(8)) * SECOND);
          }
        }
        case 2 -> {
          if (random.nextInt(4) == 0) {
            inUnit(unit -> leases.remove(id, unit));
            expiry.remove(id);
          }
        }
        case 3 -> nanos.addAndGet(random.nextInt(3) * SECOND / 2);
        default -> {
          List<Long> due =
              expiry.entrySet().stream()
                  .filter(lease -> lease.getValue() <= nanos.get())
                  .map(Map.Entry::getKey)
                  .sorted()
                  .toList();
          List<Long> offered = lessor.takeOverdue(1_000, SECOND).stream().sorted().toList();
          assertEquals(due, offered, "seed " + seed + " step " + step);
          for (long revoked : offered) {
            inUnit(unit -> leases.remove(revoked, unit));
            expiry.remove(revoked);
          }
        }
      }
    }
  }
}
