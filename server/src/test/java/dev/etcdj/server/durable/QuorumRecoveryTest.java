package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.wal.FaultyFileStore;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.record.WalMetadata;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that continues alone (CLUS-30) keeps its committed writes and uses no
/// revision again, wherever it crashes. One that cannot continue keeps its data as it is.
///
/// Method: one member of three, whose committed entries are in its WAL but not yet in its store.
class QuorumRecoveryTest {
  private static final WalConfig WAL = new WalConfig(1 << 16, false);
  private static final DataDir DIR = new DataDir(Path.of("/absent"));
  private static final BackendOptions OPTIONS = BackendOptions.of(() -> 0, () -> {});
  private static final long FLOOR = 5_000_000_000L;

  private FaultyFileStore files = new FaultyFileStore();
  private MemoryBackend backend = new MemoryBackend(OPTIONS);
  private long self;
  private long highestInBackup;

  private static ServerConfig config(Consumer<ServerConfig.Builder> settings) throws Exception {
    ServerConfig.Builder builder =
        ServerConfig.builder()
            .storage(c -> c.dataDir(DIR.root()))
            .cluster(
                c -> c.initialMembers("default=http://localhost:2380,b=http://b:1,c=http://c:1"));
    settings.accept(builder);
    return builder.build();
  }

  /// The log adds three members and puts a key. It then removes this member if `removed`, and ends
  /// with `later`.
  private void createLog(boolean removed, InternalRaftRequest... later) throws Exception {
    files = new FaultyFileStore();
    backend = new MemoryBackend(OPTIONS);
    InitialCluster cluster = InitialCluster.of(config(_ -> {}));
    self = cluster.self();
    List<Entry> entries = new ArrayList<>(cluster.firstEntries());
    InternalRaftRequest put =
        InternalRaftRequest.newBuilder()
            .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
            .build();
    entries.add(new Entry(1, 4, EntryType.NORMAL, Bytes.wrap(put.toByteArray())));
    if (removed) {
      ConfChange change = ConfChange.single(ConfChange.Kind.REMOVE_NODE, self, 0, Bytes.EMPTY);
      entries.add(
          new Entry(1, 5, EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(change)));
    }
    for (InternalRaftRequest request : later) {
      entries.add(
          new Entry(1, entries.size() + 1, EntryType.NORMAL, Bytes.wrap(request.toByteArray())));
    }
    WalMetadata metadata = new WalMetadata(self, cluster.clusterId());
    Wal.create(files, DIR.wal(), metadata, WAL, entries, new HardState(1, 0, entries.size()))
        .close();
  }

  private MemberLog open(Consumer<ServerConfig.Builder> settings) throws Exception {
    SnapshotInstall install = new SnapshotInstall(backend, new SnapshotFiles(DIR.snap()), () -> {});
    MemberLog log =
        MemberStorage.open(
                config(settings),
                null,
                files,
                WAL,
                1 << 20,
                backend,
                install,
                (known, _) -> RecoveryRevision.above(Math.max(known, highestInBackup), 0),
                InitialCluster::of)
            .log();
    log.wal().close();
    return log;
  }

  private static void forced(ServerConfig.Builder settings) {
    settings.cluster(c -> c.forceNew(true));
  }

  private void crash() {
    files.crash(new FaultyFileStore.Survival.Nothing());
    backend = backend.reopen(OPTIONS);
  }

  private long assertRecovered(MemberLog log) {
    try (ReadView view = backend.read()) {
      assertEquals(
          List.of(self), ClusterMembership.members(view).stream().map(Member::id).toList());
    }
    // A member that joined from these entries would not get the new revision.
    assertEquals(log.applied() + 1, log.memory().firstIndex());
    assertFalse(MarkerFile.RECOVERING.exists(files, DIR));
    KvStore keys = OfflineKeys.open(backend);
    assertEquals(keys.revision(), keys.compactedRevision());
    assertEquals(2, keys.keyCount(), "the key, and the empty row that carries the revision");
    return keys.revision();
  }

  @Test
  void aMarkedMemberRecoversWhicheverSyncFails() throws Exception {
    boolean failed = true;
    for (int sync = 0; failed; sync++) {
      createLog(false);
      QuorumRecovery.request(files, DIR, FLOOR);
      files.failSync(sync);
      try {
        var _ = open(_ -> {});
        failed = false;
        assertEquals(FLOOR + RecoveryRevision.BUMP, OfflineKeys.open(backend).revision());
        assertTrue(sync >= 2, "the entries and the snapshot record are synced");
      } catch (StorageException expected) {
        // The member stops.
      }
      crash();
      files = files.copyDurableTo(new FaultyFileStore());
      assertTrue(assertRecovered(open(_ -> {})) >= FLOOR, "sync " + sync);
    }
  }

  @Test
  void entriesThatFillBothMemtablesAreCommitted() throws Exception {
    createLog(false);
    backend = new MemoryBackend(OPTIONS.withCadence(1, 1));
    QuorumRecovery.request(files, DIR, FLOOR);
    var _ = assertRecovered(assertTimeoutPreemptively(Duration.ofSeconds(30), () -> open(_ -> {})));
  }

  @Test
  void theLeasesExpireAfterARequestAndWithTheFlag() throws Exception {
    for (boolean isRequested : new boolean[] {false, true}) {
      var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(30);
      createLog(false, InternalRaftRequest.newBuilder().setLeaseGrant(grant).build());
      if (isRequested) {
        // As release 0.6.0 writes it without `--expire-leases`.
        MarkerFile.RECOVERING.write(files, DIR, FLOOR + "\n");
      }
      var _ = assertRecovered(open(isRequested ? _ -> {} : QuorumRecoveryTest::forced));
      crash();
      LeaseStore leases = new LeaseStore(2);
      try (ReadView view = backend.read()) {
        leases.load(view);
      }
      assertEquals(1, leases.count());
      assertFalse(leases.exists(7));
    }
  }

  @Test
  void theFlagRaisesTheRevisionOnlyOnce() throws Exception {
    createLog(false);
    long revision = assertRecovered(open(QuorumRecoveryTest::forced));
    assertTrue(RecoveryRevision.isLater(revision, 2));
    crash();
    assertEquals(revision, assertRecovered(open(QuorumRecoveryTest::forced)));
  }

  @Test
  void theGateKeepsTheRevisionAsEtcdDoes() throws Exception {
    createLog(false);
    MemberLog log = open(QuorumRecoveryTest::forcedWithoutBump);
    assertEquals(6, log.memory().lastIndex());
    assertEquals(1, OfflineKeys.open(backend).revision());
  }

  @Test
  void aRemovedMemberIsRefusedAndKeepsItsData() throws Exception {
    createLog(true);
    assertRefused(QuorumRecoveryTest::forced, "the cluster has removed this member", 5);
  }

  @Test
  void aStoreThatIsAheadOfTheWalIsRefusedBeforeAnythingIsWritten() throws Exception {
    createLog(false);
    WriteBatch batch = backend.begin();
    Meta.putApplied(batch, 9, 1);
    batch.publish();
    assertRefused(QuorumRecoveryTest::forced, "its WAL ends at index 4", 4);
  }

  @Test
  void anOverwrittenEntryThatCameBackIsNotCommitted() throws Exception {
    createLog(false);
    WalRecovery log = Wal.open(files, DIR.wal(), WAL, Long.MAX_VALUE);
    Entry overwritten = new Entry(2, 5, EntryType.NORMAL, Bytes.EMPTY);
    log.wal().append(null, List.of(overwritten), new HardState(2, 0, 4));
    log.wal().sync();
    log.wal().close();
    WriteBatch batch = backend.begin();
    Meta.putApplied(batch, 5, 3);
    batch.publish();
    assertRefused(QuorumRecoveryTest::forcedWithoutBump, "different terms at index 5", 5);
  }

  private static void forcedWithoutBump(ServerConfig.Builder all) {
    forced(all.features(c -> c.set(Map.of(Feature.FORCE_NEW_CLUSTER_BUMP, false))));
  }

  private void assertRefused(Consumer<ServerConfig.Builder> settings, String cause, int entries) {
    String message =
        String.valueOf(assertThrows(StartException.class, () -> open(settings)).getMessage());
    assertTrue(message.contains(cause) && message.contains("snapshot restore"), message);
    WalRecovery log = Wal.open(files, DIR.wal(), WAL, Long.MAX_VALUE);
    log.wal().close();
    assertEquals(entries, log.entries().size());
    assertFalse(MarkerFile.RECOVERING.exists(files, DIR));
  }

  @Test
  void aSecondRecoveryGoesAboveOneThatLeftNoTrace() {
    long now = 1_800_000_000_000L;
    long seen = RecoveryRevision.above(12, now) + 49_999;
    assertTrue(RecoveryRevision.above(12, now + 1_000) > seen);
    for (long wrongClock : new long[] {-1, 0, now, Long.MAX_VALUE}) {
      assertEquals(seen + RecoveryRevision.BUMP, RecoveryRevision.above(seen, wrongClock));
    }
  }

  @Test
  void theFlagGoesAboveTheBackupToo() throws Exception {
    createLog(false);
    highestInBackup = FLOOR;
    assertEquals(FLOOR + RecoveryRevision.BUMP, assertRecovered(open(QuorumRecoveryTest::forced)));
  }

  @Test
  void noClockGivesARevisionThatLuaRounds() {
    for (int year = 1970; year < 2300; year++) {
      long millis = Instant.parse(year + "-07-01T00:00:00Z").toEpochMilli();
      long revision = 12;
      for (int recovery = 0; recovery < 100; recovery++) {
        long raised = RecoveryRevision.above(revision, millis);
        assertTrue(
            RecoveryRevision.isLater(raised, revision) && raised < 100_000_000_000_000L,
            "in " + year);
        revision = raised;
      }
    }
  }

  @Test
  void aClusterWith16DigitsStillGoesAboveARecoveryThatLeftNoTrace() {
    long now = 1_800_000_000_000L;
    long known = (now - 60_000) * 1_000;
    assertTrue(
        RecoveryRevision.isLater(
            RecoveryRevision.above(known, now + 1_000), RecoveryRevision.above(known, now)));
  }
}
