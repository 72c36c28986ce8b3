package dev.etcdj.server.durable.convert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.membership.V2Store;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a conversion recovers what etcd would recover, keeps every row, and refuses without a
/// change what it cannot take. Method: directories in states that real etcd is hard to stop in,
/// built after its bootstrap code. `testing/operations/conversion` tests with real etcd.
class ConversionTest {
  private static final long SEGMENT_BYTES = 1 << 16;
  private static final Member SELF = member(1, false);
  private static final WalSnapshot AT_10 = new WalSnapshot(10, 2, ConfState.ofVoters(List.of(1L)));
  private static final StorageVersion V3_6 = new StorageVersion(3, 6);

  private final Map<Bucket, NavigableMap<byte[], byte[]>> rows = new EnumMap<>(Bucket.class);
  @TempDir Path root;
  private long memoryLimitBytes = 192 << 20;

  /// A cluster whose other members are stopped.
  private static final class Stopped implements MemberStorage.Joining, RunningCluster {
    @Override
    public InitialCluster join(ServerConfig config) {
      throw new AssertionError("the member has a WAL");
    }

    @Override
    public InitialCluster listed(ServerConfig settings) throws StartException {
      return InitialCluster.of(settings);
    }

    @Override
    public void requireNew(InitialCluster cluster) {}

    @Override
    public RunningCluster running() {
      return this;
    }

    @Override
    public Copy copyStore(List<String> peerUrls, long clusterId, OutputStream out) {
      throw new AssertionError("the member has a store");
    }

    @Override
    public OptionalLong term(Member member, long clusterId) {
      return OptionalLong.empty();
    }

    @Override
    public List<Member> tooOld(List<Member> members) {
      return List.of();
    }
  }

  private static Member member(long id, boolean learner) {
    return new Member(id, "", List.of("http://peer" + id + ":2380"), List.of(), learner);
  }

  private DataDir dir() {
    return new DataDir(root);
  }

  private ServerConfig config() throws Exception {
    return ServerConfig.builder()
        .storage(storage -> storage.dataDir(root).walSegmentBytes(SEGMENT_BYTES))
        .limits(limits -> limits.memoryBytes(memoryLimitBytes))
        .build();
  }

  @BeforeEach
  void aStoreOfEtcd37() throws IOException {
    Files.createDirectories(dir().snap());
    for (Bucket bucket : Bucket.values()) {
      rows.put(bucket, new TreeMap<>(Arrays::compareUnsigned));
    }
    put(SELF);
    put(Bucket.META, "storageVersion", "3.7.0".getBytes(UTF_8));
    put(Bucket.CLUSTER, "clusterVersion", "3.7.0".getBytes(UTF_8));
    put(Bucket.META, "term", number(2));
    put(Bucket.META, "consistent_index", number(10));
  }

  private static byte[] number(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }

  private void put(Bucket bucket, String key, byte[] value) {
    rows.get(bucket).put(key.getBytes(UTF_8), value);
  }

  private void put(Member member) {
    rows.get(Bucket.MEMBERS).put(RowKeys.member(member.id()), MemberJson.encode(member));
  }

  private void putKey(long revision) {
    KeyValue.Builder row = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k" + revision));
    row.setCreateRevision(revision).setModRevision(revision).setVersion(1);
    row.setValue(ByteString.copyFromUtf8("v".repeat((int) revision * 1000)));
    rows.get(Bucket.KEY).put(RevisionKey.encode(revision, 0, false), row.build().toByteArray());
  }

  private void writeStore(Path file) {
    try (BboltWriter writer = BboltWriter.create(file)) {
      rows.forEach(
          (bucket, pairs) -> {
            writer.bucket(bucket.text());
            pairs.forEach(writer::put);
          });
      writer.finish();
    }
  }

  private Wal writeWal(Entry... after10) {
    WalConfig config = new WalConfig(SEGMENT_BYTES, false);
    Wal wal = Wal.create(new RealFileStore(), dir().wal(), new WalMetadata(1, 9), config);
    wal.append(AT_10, List.of(after10), new HardState(2, 1, 10));
    wal.sync();
    return wal;
  }

  private void writeDirectory(Entry... after10) {
    writeStore(dir().db());
    writeWal(after10).close();
  }

  private void writeDirectoryOf35(byte[] v2Store, Entry... after10) throws IOException {
    rows.get(Bucket.META).remove("storageVersion".getBytes(UTF_8));
    put(Bucket.CLUSTER, "clusterVersion", "3.5.0".getBytes(UTF_8));
    writeDirectory(after10);
    Files.write(SnapFile.path(dir().snap(), AT_10), SnapFile.encode(AT_10, v2Store));
  }

  private static Entry change(long index, ConfChange.Kind kind, Member member, boolean promote) {
    byte[] context = MemberJson.encodeContext(new MemberJson.Context(member, promote));
    ConfChange change = ConfChange.single(kind, member.id(), 0, Bytes.wrap(context));
    return new Entry(2, index, EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(change));
  }

  /// Opens the storage as a member does, and reads from its store.
  private <T> T start(Function<StoreRows, T> read) throws Exception {
    BackendOptions options = BackendOptions.of(System::nanoTime, () -> {});
    MemberStorage storage =
        DirectoryImport.open(
            config(), options, 1 << 20, new Stopped(), IndexMemory.heapBytes(memoryLimitBytes));
    try (var _ = storage.backend();
        Wal _ = storage.log().wal();
        ReadView view = storage.backend().read()) {
      return read.apply(StoreRows.of(view));
    }
  }

  private void migrate(StorageVersion target, boolean force) throws StartException {
    new DirectoryExport(dir(), SEGMENT_BYTES, target, force).run();
  }

  private void assertRefused(String reason) throws Exception {
    byte[] before = Files.readAllBytes(dir().db());
    String said = assertThrows(StartException.class, () -> start(_ -> 0)).getMessage();
    assertTrue(said.contains(reason), said);
    assertArrayEquals(before, Files.readAllBytes(dir().db()));
  }

  private void assertReportedAndRefused(String reason) throws Exception {
    String reported = DirectoryReport.of(config()).refusals().toString();
    assertTrue(reported.contains(reason), reported);
    assertRefused(reason);
  }

  @Test
  void theNewestStorageVersionIsTheServers() {
    assertEquals(StorageVersion.parse(Version.ETCD), StorageVersion.NEWEST);
  }

  @Test
  void everyRowComesBack() throws Exception {
    for (long revision = 2; revision < 12; revision++) {
      putKey(revision);
    }
    put(Bucket.META, "scheduledCompactRev", RevisionKey.encode(8, 0, false));
    put(Bucket.META, "finishedCompactRev", RevisionKey.encode(3, 0, false));
    put(Bucket.ALARM, "alarm", new byte[0]);
    put(Bucket.LEASE, "lease-id", new byte[] {8, 7, 16, 60});
    put(Bucket.AUTH_USERS, "a name longer than a key of LMDB".repeat(20), new byte[] {1});
    put(Bucket.MEMBERS_REMOVED, "ff", "removed".getBytes(UTF_8));
    put(member(2, true));
    writeDirectory();
    byte[] original = Files.readAllBytes(dir().db());
    DirectoryReport report = DirectoryReport.of(config());
    assertEquals("3.7", report.version());
    assertEquals(List.of(), report.refusals());

    assertEquals(report.members(), start(StoreRows::members));
    assertEquals(DirectoryReport.Owner.ETCD_J, DirectoryReport.of(config()).owner());
    migrate(StorageVersion.NEWEST, false);
    assertArrayEquals(original, Files.readAllBytes(dir().db()));
  }

  @Test
  void etcdGetsLeasesWithoutTheirCheckpoints() throws Exception {
    Lease lease = Lease.newBuilder().setID(7).setTTL(3600).setRemainingTTL(5).build();
    rows.get(Bucket.LEASE).put(RowKeys.lease(7), lease.toByteArray());
    writeDirectory();
    assertEquals(lease, Lease.parseFrom(start(ConversionTest::leaseRow)));

    migrate(V3_6, false);
    try (BboltReader reader = BboltReader.open(dir().db())) {
      assertEquals(
          Lease.newBuilder().setID(7).setTTL(3600).build(),
          Lease.parseFrom(leaseRow(StoreRows.of(reader))));
    }
  }

  private static byte[] leaseRow(StoreRows store) {
    return store.edit(Bucket.LEASE).firstEntry().getValue();
  }

  @Test
  void aReceivedSnapshotIsNotLeftToEtcdWithoutTheWal() throws Exception {
    writeDirectory();
    assertEquals(10, start(StoreRows::consistentIndex));
    Files.move(dir().wal(), root.resolve("elsewhere"));
    Path received = dir().snap().resolve("0000000000000014.snap.db");
    writeStore(received);
    String said =
        assertThrows(StartException.class, () -> migrate(StorageVersion.NEWEST, false))
            .getMessage();
    assertTrue(said.endsWith("check --wal-dir"), said);

    Files.delete(received);
    migrate(StorageVersion.NEWEST, false);
    assertTrue(BboltReader.isBbolt(dir().db()));
  }

  @Test
  void theDigestNoticesOneChangedByte() {
    putKey(2);
    writeStore(dir().db());
    try (BboltReader reader = BboltReader.open(dir().db())) {
      StoreDigest digest = StoreDigest.of(StoreRows.of(reader));
      StoreRows copy = StoreRows.of(reader);
      copy.edit(Bucket.KEY).firstEntry().getValue()[1000] ^= 1;
      assertThrows(StorageException.class, () -> digest.verify(copy, dir().db()));
    }
  }

  @Test
  void aLoggedSnapshotThatEtcdHasNotInstalledIsTaken() throws Exception {
    put(Bucket.META, "consistent_index", number(4));
    writeDirectory();
    assertReportedAndRefused("000000000000000a.snap.db");

    put(Bucket.META, "consistent_index", number(10));
    put(member(2, false));
    writeStore(dir().snap().resolve("000000000000000a.snap.db"));
    assertEquals(List.of(SELF, member(2, false)), start(StoreRows::members));
  }

  @Test
  void aStoreAheadOfTheLoggedCommitGetsItsTermFromTheWal() throws Exception {
    put(Bucket.META, "consistent_index", number(11));
    put(Bucket.META, "term", number(1));
    writeDirectory(new Entry(2, 11, EntryType.NORMAL, Bytes.EMPTY));
    assertEquals(2, start(StoreRows::term));
  }

  @Test
  void aStoreAheadOfTheWalIsRefused() throws Exception {
    put(Bucket.META, "consistent_index", number(11));
    writeDirectory();
    assertReportedAndRefused("the store ends at index 11");
  }

  @Test
  void keysThatOutgrowTheMemoryAreRefusedWithTheLimitThatWouldDo() throws Exception {
    for (long revision = 2; revision < 19; revision++) {
      ByteString key = ByteString.copyFromUtf8(revision + "k".repeat(1_000_000));
      KeyValue.Builder row = KeyValue.newBuilder().setKey(key).setVersion(1);
      row.setCreateRevision(revision).setModRevision(revision);
      rows.get(Bucket.KEY).put(RevisionKey.encode(revision, 0, false), row.build().toByteArray());
    }
    writeDirectory();
    assertReportedAndRefused("needs --memory-limit=224MiB");
    memoryLimitBytes = 224 << 20;
    assertEquals(10, start(StoreRows::consistentIndex));
  }

  @Test
  void aStoreWithoutAWalIsRefused() throws Exception {
    writeStore(dir().db());
    assertReportedAndRefused("check --wal-dir");
  }

  private static void overwrite(Path file, long offset, byte[] bytes) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(offset);
      open.write(bytes);
    }
  }

  @Test
  void theSecondMetaPageStandsInForTheFirst() throws Exception {
    writeDirectory();
    overwrite(dir().db(), 0, new byte[4096]);
    assertEquals(DirectoryReport.Owner.ETCD, DirectoryReport.of(config()).owner());
    assertEquals(10, start(StoreRows::consistentIndex));
  }

  private Path walCutInsideEntry11() throws IOException {
    writeDirectory(new Entry(2, 11, EntryType.NORMAL, Bytes.wrap(new byte[20_000])));
    Path segment = dir().wal().resolve(new SegmentName(0, 0).fileName());
    Files.write(segment, Arrays.copyOf(Files.readAllBytes(segment), 10_000));
    return segment;
  }

  @Test
  void aTruncatedWalIsRepairedAndACopyIsKept() throws Exception {
    Path segment = walCutInsideEntry11();
    byte[] damaged = Files.readAllBytes(segment);
    assertEquals(List.of(), DirectoryReport.of(config()).refusals());
    assertArrayEquals(damaged, Files.readAllBytes(segment));
    assertEquals(10, start(StoreRows::consistentIndex));
    assertArrayEquals(damaged, Files.readAllBytes(Path.of(segment + ".broken")));
  }

  @Test
  void aWalThatHasLostAnAppliedEntryIsNotRepaired() throws Exception {
    put(Bucket.META, "consistent_index", number(11));
    Path segment = walCutInsideEntry11();
    assertReportedAndRefused("the store ends at index 11");
    assertEquals(10_000, Files.size(segment));
  }

  @Test
  void aDamagedSnapFileOf35GivesWayToAnOlderOneAndIsKept() throws Exception {
    put(Bucket.META, "consistent_index", number(11));
    writeDirectoryOf35(
        V2Store.encode(List.of(SELF), Set.of(), "3.5.0"),
        change(11, ConfChange.Kind.ADD_LEARNER_NODE, member(2, true), false));
    WalSnapshot newest = new WalSnapshot(11, 2, AT_10.confState());
    WalConfig config = new WalConfig(SEGMENT_BYTES, false);
    try (Wal wal = Wal.open(new RealFileStore(), dir().wal(), config, Long.MAX_VALUE).wal()) {
      wal.append(newest, List.of(), new HardState(2, 1, 11));
      wal.sync();
    }
    Files.writeString(SnapFile.path(dir().snap(), newest), "damaged");
    assertEquals(List.of(SELF, member(2, true)), start(StoreRows::members));
    assertEquals(
        "damaged", Files.readString(Path.of(SnapFile.path(dir().snap(), newest) + ".kept")));
    assertFalse(Files.exists(SnapFile.path(dir().snap(), AT_10)));
  }

  @Test
  void filesThatAConversionDidNotMakeStay() throws Exception {
    writeDirectory();
    Path backup = Files.writeString(dir().snap().resolve("backup.snap"), "data");
    Path elsewhere = Files.createDirectory(root.resolve("elsewhere"));
    Path linked = Files.writeString(elsewhere.resolve("file"), "data");
    Files.createSymbolicLink(dir().snap().resolve(ConversionFiles.TEMPORARY), elsewhere);
    assertEquals(10, start(StoreRows::consistentIndex));
    Path copy = Files.writeString(dir().snap().resolve("tmp-copy-of-db"), "data");
    migrate(V3_6, false);
    assertTrue(Files.exists(backup) && Files.exists(linked) && Files.exists(copy));
  }

  /// A WAL from index 1 with 8 puts of 1 MiB, which are read in two windows, and no store.
  private void writeWholeWal(String clusterVersion, boolean restored) {
    Entry founding = change(1, ConfChange.Kind.ADD_NODE, SELF, false);
    List<Entry> entries = new ArrayList<>();
    for (long index = 2; index <= 10; index++) {
      InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
      if (index == 2) {
        request.getClusterVersionSetBuilder().setVer(clusterVersion);
      } else {
        request.getPutBuilder().setKey(ByteString.copyFromUtf8("k" + index));
        request.getPutBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
      }
      entries.add(new Entry(2, index, EntryType.NORMAL, Bytes.wrap(request.build().toByteArray())));
    }
    try (Wal wal =
        Wal.create(
            new RealFileStore(),
            dir().wal(),
            new WalMetadata(1, 9),
            new WalConfig(SEGMENT_BYTES, false),
            List.of(new Entry(1, 1, founding.type(), founding.data())),
            new HardState(1, 0, 1))) {
      WalSnapshot ofRestore = restored ? new WalSnapshot(1, 1, AT_10.confState()) : null;
      wal.append(ofRestore, entries, new HardState(2, 1, 10));
      wal.append(AT_10, List.of(), null);
      wal.sync();
    }
  }

  @Test
  void aLostStoreOf36IsRebuiltFromAWholeWal() throws Exception {
    writeWholeWal("3.6.0", false);
    Files.delete(dir().snap());
    assertEquals(List.of(), DirectoryReport.of(config()).refusals());
    assertEquals(8, (int) start(store -> store.edit(Bucket.KEY).size()));
    assertEquals(List.of(SELF), start(StoreRows::members));
  }

  /// etcd 3.7 refuses too. etcd 3.6 would start without the backup's data.
  @ParameterizedTest
  @CsvSource({"3.7.0, false", "3.6.0, true"})
  void aLostStoreOf37OrOfARestoreIsNotRebuilt(String version, boolean restored) throws Exception {
    writeWholeWal(version, restored);
    String reason = "failed to find database snapshot file";
    assertTrue(DirectoryReport.of(config()).refusals().toString().contains(reason));
    String said = assertThrows(StartException.class, () -> start(_ -> 0)).getMessage();
    assertTrue(said.contains(reason), said);
  }

  @Test
  void aNewerStorageVersionIsRefused() throws Exception {
    put(Bucket.META, "storageVersion", "3.8.0".getBytes(UTF_8));
    writeDirectory();
    assertReportedAndRefused("\"3.8.0\" is not supported");
  }

  @Test
  void aLockedWalIsRefused() throws Exception {
    writeStore(dir().db());
    try (Wal _ = writeWal()) {
      assertRefused("stop etcd first");
    }
  }

  @Test
  void theMembersOf35ComeFromItsV2StoreAndWal() throws Exception {
    put(member(2, true));
    put(member(7, false));
    put(Bucket.META, "consistent_index", number(13));
    writeDirectoryOf35(
        V2Store.encode(List.of(SELF, member(2, true)), Set.of(7L), "3.5.0"),
        change(11, ConfChange.Kind.ADD_NODE, member(2, false), true),
        change(12, ConfChange.Kind.ADD_LEARNER_NODE, member(3, true), false),
        change(13, ConfChange.Kind.ADD_LEARNER_NODE, member(4, true), false),
        change(14, ConfChange.Kind.ADD_NODE, member(5, false), false));
    assertTrue(DirectoryReport.of(config()).needsWholeCluster());
    assertEquals(List.of(SELF, member(2, false), member(3, true)), start(StoreRows::members));
    assertEquals(Set.of(7L), start(StoreRows::removedMembers));
  }

  @Test
  void keysOfTheV2ApiAreRefused() throws Exception {
    String store = "{'Root':{'Children':{'1':{'Children':{'key':{'Value':'v'}}}}}}";
    writeDirectoryOf35(store.replace('\'', '"').getBytes(UTF_8));
    assertReportedAndRefused("its v2 store has keys");
  }

  @Test
  void anUnappliedNewerClusterVersionNeedsForce() throws Exception {
    InternalRaftRequest request =
        InternalRaftRequest.newBuilder()
            .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer("3.7.0"))
            .build();
    writeDirectory(new Entry(2, 11, EntryType.NORMAL, Bytes.wrap(request.toByteArray())));
    assertEquals(10, start(StoreRows::consistentIndex));
    String said = assertThrows(StartException.class, () -> migrate(V3_6, false)).getMessage();
    assertTrue(said.startsWith("cannot downgrade storage, WAL contains newer entries"), said);
    assertEquals(DirectoryReport.Owner.ETCD_J, DirectoryReport.of(config()).owner());

    migrate(V3_6, true);
    try (BboltReader reader = BboltReader.open(dir().db())) {
      assertEquals(V3_6, StoreRows.of(reader).storageVersion());
      assertEquals(V3_6, StoreRows.of(reader).clusterVersion());
    }
    assertArrayEquals(
        V2Store.encode(List.of(SELF), Set.of(), "3.6.0"),
        SnapFile.read(SnapFile.path(dir().snap(), AT_10)));
  }
}
