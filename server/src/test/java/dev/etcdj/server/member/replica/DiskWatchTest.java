package dev.etcdj.server.member.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.server.statemachine.apply.Machine;
import dev.etcdj.server.statemachine.apply.ScriptedRaft;
import dev.etcdj.wal.WalWriter;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A member that leads without room on its disks hands leadership over, at once and not without
/// end. The simulation and `DiskFullTest` show that others then lead.
class DiskWatchTest {
  private static final long SECOND = 1_000_000_000L;

  private final AtomicLong nanos = new AtomicLong(-5 * SECOND);
  private final ScriptedRaft raft = new ScriptedRaft();
  private final MemoryBackend backend =
      new MemoryBackend(BackendOptions.of(nanos::get, () -> {}).withCadence(1, 1));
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
  private final DiskWatch watch =
      new DiskWatch(
          machine.space, raft, now -> syncs.isSlow(now, raft.syncStallNanos), SECOND, nanos::get);

  @BeforeEach
  void commitTheBootstrap() {
    nanos.incrementAndGet();
    while (backend.doWork()) {}
  }

  private void lookAfter(long seconds) {
    nanos.addAndGet(seconds * SECOND);
    watch.look();
  }

  @Test
  void aLeaderWithRoomStays() {
    lookAfter(1);
    assertEquals(0, raft.transfers);
  }

  @Test
  void aLeaderWhoseStoreStandsStillGoesAtOnce() {
    while (backend.doWork()) {}
    backend.capacityBytes(1);
    WriteBatch more = backend.begin();
    more.put(Bucket.META, new byte[1], new byte[100]);
    more.publish();
    nanos.addAndGet(SECOND);
    assertTrue(backend.doWork());
    assertTrue(machine.space.isStuck());
    watch.look();
    assertEquals(1, raft.transfers);
  }

  @Test
  void whoCannotHandOverAsksLessAndLessOften() {
    machine.logShortage = "the disk is full";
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
    assertEquals(7, raft.transfers, "a moment of calm does not end the pause");

    machine.logShortage = null;
    lookAfter(10);
    machine.logShortage = "the disk is full";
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
