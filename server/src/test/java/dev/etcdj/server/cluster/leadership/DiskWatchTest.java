package dev.etcdj.server.cluster.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.raftnode.TransferReason;
import dev.etcdj.server.membership.FixedMembership;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.statemachine.apply.Machine;
import dev.etcdj.server.statemachine.apply.ScriptedRaft;
import dev.etcdj.wal.WalWriter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a leader whose disk is full, stalled or slow hands leadership over, but only to a
/// voter that is known to be better, and not without end.
///
/// Method: a leader with a scripted raft asks two followers, which are [DiskHandOver]s too. The
/// simulation and `DiskFullTest` show that others then lead.
class DiskWatchTest {
  private static final long SECOND = 1_000_000_000L;

  private final AtomicLong nanos = new AtomicLong(-5 * SECOND);
  private final ScriptedRaft raft = new ScriptedRaft();
  private final AtomicLong capacityBytes = new AtomicLong(Long.MAX_VALUE);
  private final MemoryBackend backend =
      new MemoryBackend(
          BackendOptions.of(nanos::get, () -> {}).withCadence(1, 1), capacityBytes::get);
  private final Machine machine =
      new Machine(backend, raft, (_, _) -> {}, -1, () -> {}, () -> {}).bootstrap();
  private final SlowSyncs syncs =
      new SlowSyncs(
          SECOND / 4,
          new WalWriter.WalMetrics() {
            @Override
            public void fsynced(long nanos) {}

            @Override
            public void wrote(long bytes, long nanos) {}
          },
          nanos.get());
  private final Map<Long, Follower> followers = Map.of(2L, new Follower(2), 3L, new Follower(3));
  private final DiskHandOver watch =
      new DiskHandOver(
          new DiskWatch(
              machine.space,
              raft::syncStallNanos,
              now -> syncs.slowSeconds(now, raft.syncStallNanos),
              SECOND,
              nanos::get),
          new DiskHandOver.Self(50, () -> 0, () -> false),
          raft,
          membership(1),
          _ -> 1,
          (urls, path, body, _, answer) ->
              follower(Long.parseLong(urls.getFirst())).serve(path, body, answer),
          SECOND,
          nanos::get);

  /// A follower with a disk that the test controls. Its ID is its priority.
  private final class Follower {
    final Machine machine = new Machine();
    final DiskHandOver handOver;
    long stallNanos;
    int slowSeconds;
    long applied;
    boolean corrupt;

    /// For a program without [DiskHandOver#PATH], the status of [LeaderPriority#PATH]; else -1.
    int priorityStatus = -1;

    Follower(int id) {
      ScriptedRaft following = new ScriptedRaft();
      following.follow(1, 1);
      handOver =
          new DiskHandOver(
              new DiskWatch(machine.space, () -> stallNanos, _ -> slowSeconds, SECOND, nanos::get),
              new DiskHandOver.Self(id, () -> applied, () -> corrupt),
              following,
              membership(id),
              _ -> 1,
              (_, _, _, _, _) -> {},
              SECOND,
              nanos::get);
    }

    void serve(String path, byte[] body, PeerCalls.Answer answer) {
      if (priorityStatus < 0) {
        handOver.serve(body, answer);
      } else {
        answer.done(path.equals(LeaderPriority.PATH) ? priorityStatus : 404, new byte[] {50});
      }
    }
  }

  private Follower follower(long id) {
    return Objects.requireNonNull(followers.get(id));
  }

  private static FixedMembership membership(long self) {
    List<Member> members =
        Stream.of(1, 2, 3)
            .map(id -> new Member(id, "m" + id, List.of(String.valueOf(id)), List.of(), false))
            .toList();
    return new FixedMembership(self, 7, members, Set.of());
  }

  private void lookFor(int seconds) {
    for (int second = 0; second < seconds; second++) {
      lookAfter(1);
    }
  }

  @BeforeEach
  void commitTheBootstrap() {
    raft.committed(0);
    raft.matches = Map.of(1L, 0L, 2L, 0L, 3L, 0L);
    nanos.incrementAndGet();
    while (backend.doWork()) {}
  }

  private void lookAfter(long seconds) {
    nanos.addAndGet(seconds * SECOND);
    followers.values().forEach(follower -> follower.handOver.look());
    watch.look();
  }

  @Test
  void aLeaderWithRoomStays() {
    lookAfter(1);
    assertEquals(0, raft.transfers);
  }

  @Test
  void aLeaderWhoseStoreStandsStillGoes() {
    while (backend.doWork()) {}
    capacityBytes.set(1);
    WriteBatch more = backend.begin();
    more.put(Bucket.META, new byte[1], new byte[100]);
    more.publish();
    nanos.addAndGet(SECOND);
    assertTrue(backend.doWork());
    assertTrue(machine.space.isStuck());
    watch.look();
    assertEquals(0, raft.transfers, "the followers may find the same at their next commit");
    lookAfter(1);
    assertEquals(1, raft.transfers);
    assertEquals(TransferReason.Kind.DISK, raft.transferReason.kind());
  }

  @Test
  void whoCannotHandOverAsksLessAndLessOften() {
    machine.logShortage = "the disk is full";
    lookAfter(1);
    int[] asked = new int[70];
    for (int second = 0; second < asked.length; second++) {
      lookAfter(1);
      asked[second] = raft.transfers;
    }
    assertEquals(1, asked[0]);
    assertEquals(2, asked[1]);
    assertEquals(3, asked[3]);
    assertEquals(4, asked[7]);
    assertEquals(7, asked[69]);

    machine.logShortage = null;
    lookAfter(1);
    machine.logShortage = "the disk is full";
    lookAfter(1);
    lookAfter(1);
    assertEquals(7, raft.transfers, "a moment of calm does not end the pause");

    machine.logShortage = null;
    lookAfter(10);
    machine.logShortage = "the disk is full";
    lookAfter(1);
    lookAfter(1);
    assertEquals(8, raft.transfers, "a new shortage is a new reason");
  }

  @Test
  void aLeaderWhoseDiskHasNotAnsweredForAnElectionTimeoutGoes() {
    raft.syncStallNanos = SECOND;
    lookAfter(1);
    assertEquals(0, raft.transfers);
    raft.syncStallNanos++;
    lookAfter(1);
    assertEquals(1, raft.transfers);
  }

  @Test
  void aLeaderWhoseSyncsAreSlowForFiveSecondsInARowGoes() {
    sync(10, 1);
    assertEquals(0, raft.transfers, "one in a hundred leaves the p99 alone");
    sync(4, 2);
    sync(1, 0);
    sync(4, 2);
    assertEquals(0, raft.transfers);
    sync(1, 2);
    assertEquals(1, raft.transfers);
    sync(10, 0);
    assertEquals(1, raft.transfers);
  }

  @Test
  void secondsInWhichASlowSyncGoesOnCountAsSlow() {
    for (int second = 0; second < SlowSyncs.SECONDS; second++) {
      assertEquals(0, raft.transfers);
      if (second % 2 == 0) {
        syncs.fsynced(2 * SECOND);
      }
      raft.syncStallNanos = SECOND;
      lookAfter(1);
    }
    assertEquals(1, raft.transfers);
  }

  @Test
  void aLeaderWhoseStoreHasTakenNothingForAnElectionTimeoutGoes() {
    while (backend.hasRoom()) {
      lookAfter(2);
      WriteBatch more = backend.begin();
      more.put(Bucket.META, new byte[1], new byte[100]);
      more.publish();
    }
    lookAfter(1);
    assertEquals(0, raft.transfers);
    lookAfter(1);
    assertEquals(1, raft.transfers);
    while (backend.doWork()) {}
    lookAfter(10);
    assertEquals(1, raft.transfers, "the commit has ended");
  }

  private void sync(int seconds, int slowOfHundred) {
    for (int second = 0; second < seconds; second++) {
      for (int i = 0; i < 100; i++) {
        syncs.fsynced(SECOND / 4 + (i < slowOfHundred ? 1 : 0));
      }
      lookAfter(1);
    }
  }

  @Test
  void theFirstSignOfTheSameFaultRulesAFollowerOut() {
    followers.values().forEach(follower -> follower.slowSeconds = 1);
    sync(600, 100);
    followers.values().forEach(follower -> follower.stallNanos = SECOND * 6 / 10);
    raft.syncStallNanos = 2 * SECOND;
    lookFor(600);
    followers.values().forEach(follower -> follower.machine.logShortage = "the disk is full");
    machine.logShortage = "the disk is full";
    lookFor(600);
    assertEquals(0, raft.transfers);
  }

  @Test
  void aSlowFollowerIsBetterThanAFullLeader() {
    follower(2).slowSeconds = SlowSyncs.SECONDS;
    follower(3).machine.logShortage = "the disk is full";
    machine.logShortage = "the disk is full";
    lookFor(2);
    assertEquals(2, raft.transferee);
  }

  @Test
  void theHighestPriorityWinsUnlessItIsCorruptOrBehind() {
    raft.syncStallNanos = 2 * SECOND;
    lookAfter(1);
    assertEquals(3, raft.transferee);
    follower(3).corrupt = true;
    lookAfter(1);
    assertEquals(2, raft.transferee);
    follower(3).corrupt = false;
    raft.committed(5);
    raft.matches = Map.of(1L, 0L, 2L, 5L, 3L, 5L);
    follower(2).applied = 5;
    lookFor(2);
    assertEquals(3, raft.transfers);
    assertEquals(2, raft.transferee);
  }

  @Test
  void stallsThatGoFromMemberToMemberMoveNothing() {
    for (int second = 0; second < 900; second++) {
      int stalled = second / 3 % 3;
      follower(2).stallNanos = stalled == 0 ? 2 * SECOND : 0;
      follower(3).stallNanos = stalled == 1 ? 2 * SECOND : 0;
      raft.syncStallNanos = stalled == 2 ? 2 * SECOND : 0;
      lookAfter(1);
    }
    assertEquals(0, raft.transfers);
  }

  @Test
  void aFollowerThatRecoversFirstTakesOverAfterATimeThatDoubles() {
    follower(3).machine.logShortage = "the disk is full";
    machine.logShortage = "the disk is full";
    for (int times = 0; times < 3; times++) {
      follower(2).machine.logShortage = "the disk is full";
      lookFor(60);
      follower(2).machine.logShortage = null;
      lookFor((5 << times) - 1);
      assertEquals(times, raft.transfers);
      lookAfter(1);
      assertEquals(times + 1, raft.transfers);
    }
  }

  @Test
  void etcdTakesOverOnlyWhenItsLogOrItsLifeShowsThatItIsBetter() {
    followers.values().forEach(follower -> follower.priorityStatus = 404);
    sync(60, 100);
    raft.syncStallNanos = 2 * SECOND;
    lookFor(60);
    assertEquals(0, raft.transfers);
    raft.matches = Map.of(1L, 0L, 2L, 1L, 3L, 0L);
    lookAfter(1);
    assertEquals(2, raft.transferee);
    raft.matches = Map.of(1L, 9L, 3L, 0L);
    machine.logShortage = "the disk is full";
    lookFor(2);
    assertEquals(3, raft.transferee);
  }

  @Test
  void anEarlierReleaseTakesOverWhileItTrustsItsDisk() {
    follower(2).priorityStatus = 503;
    follower(3).priorityStatus = 0;
    sync(60, 100);
    assertEquals(0, raft.transfers);
    follower(2).priorityStatus = 200;
    sync(1, 100);
    assertEquals(2, raft.transferee);
  }

  @Test
  void aFollowerHasNothingToHandOver() {
    raft.follow(7, 2);
    machine.logShortage = "the disk is full";
    lookAfter(1);
    assertEquals(0, raft.transfers);
    raft.lead(3);
    lookAfter(1);
    assertEquals(1, raft.transfers, "it was elected all the same");
  }
}
