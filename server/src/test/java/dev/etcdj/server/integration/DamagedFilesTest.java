package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.HashRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.BboltSnapshots;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member that starts on damaged files says so in one line, which names the file and
/// what to do, or holds what it held before. It never goes on with something else.
///
/// Method: the files of a member with a log of several segments, and of one that has logged a
/// leader's snapshot and not taken it over. One bit is turned in each of 20 places of each kind of
/// file, drawn from a seed (`-Dseed=` and `-Dplaces=` for others, `-Dstructure=true` for the heads
/// of the store's pages alone); the member's storage is opened as at a start, and everything in it
/// is read.
@NullUnmarked
class DamagedFilesTest {
  private static final int PLACES = Integer.getInteger("places", 20);
  private static final long SEED = Long.getLong("seed", 1);
  private static final boolean STRUCTURE = Boolean.getBoolean("structure");
  private static final long SEGMENT_BYTES = 64 << 10;

  @TempDir static Path folder;

  private static ServerConfig config;
  private static String expectedOfRunning;
  private static String expectedOfReceived;

  /// A member's data, and what it holds.
  private enum Data {
    RUNNING,
    RECEIVED;

    Path files() {
      return folder.resolve(name());
    }
  }

  @BeforeAll
  static void make() throws Exception {
    URI peer = URI.create("http://127.0.0.1:" + FreePorts.next());
    config = config(Data.RUNNING.files(), peer);
    run(config, DamagedFilesTest::fill);
    copyTo(folder.resolve("OLD"), Data.RUNNING.files());
    run(config, DamagedFilesTest::fill);
    expectedOfRunning = contents(Data.RUNNING.files());
    receive();
    expectedOfReceived = contents(copy(Data.RECEIVED));
  }

  private static ServerConfig config(Path dataDir, URI peer) throws Exception {
    URI any = URI.create("http://127.0.0.1:0");
    return ServerConfig.builder()
        .identity(
            identity ->
                identity
                    .name("m")
                    .advertiseClientUrls(List.of(any))
                    .advertisePeerUrls(List.of(peer)))
        .cluster(cluster -> cluster.initialMembers("m=" + peer))
        .storage(
            storage ->
                storage
                    .dataDir(dataDir)
                    .walSegmentBytes(SEGMENT_BYTES)
                    .unsafeNoFsync(true)
                    .snapshotCount(100))
        .clients(clients -> clients.urls(List.of(any)))
        .peers(listen -> listen.urls(List.of(peer)))
        .build();
  }

  private static void run(ServerConfig config, Consumer<ManagedChannel> client) throws Exception {
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      client.accept(channel);
      channel.shutdownNow();
    }
  }

  private static void fill(ManagedChannel channel) {
    Random random = new Random(7);
    var kv = KVGrpc.newBlockingStub(channel);
    long lease =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_000).build())
            .getID();
    long revision = 0;
    for (int i = 0; i < 300; i++) {
      byte[] value = new byte[i % 40 == 0 ? 9_000 : 100 + random.nextInt(300)];
      random.nextBytes(value);
      revision =
          kv.put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("key" + random.nextInt(300)))
                      .setValue(ByteString.copyFrom(value))
                      .setLease(i % 10 == 0 ? lease : 0)
                      .build())
              .getHeader()
              .getRevision();
    }
    var _ =
        kv.put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("needle"))
                .setValue(ByteString.copyFromUtf8("needle-value"))
                .build());
    var _ =
        kv.compact(
            CompactionRequest.newBuilder().setRevision(revision * 2 / 3).setPhysical(true).build());
  }

  /// Makes the files of a member whose log begins behind a snapshot that lies beside the store.
  private static void receive() throws Exception {
    DataDir target = new DataDir(Data.RECEIVED.files());
    Files.createDirectories(target.snap());
    MemberStorage storage = open(Data.RUNNING.files());
    try (Backend backend = storage.backend();
        ReadView view = backend.read()) {
      Snapshot state =
          new Snapshot(
              storage.log().applied(),
              dev.etcdj.mvcc.schema.Meta.term(view),
              ClusterMembership.confState(ClusterMembership.members(view)),
              Bytes.EMPTY);
      StoreSnapshot written = BboltSnapshots.write(target.snap(), state, backend.read());
      try (var in = new java.io.ByteArrayInputStream(written.read(0, 1 << 30))) {
        new SnapshotFiles(target.snap()).receive(state.index(), in, () -> 0);
      }
      written.close();
      WalMetadata metadata = storage.log().metadata();
      try (Wal wal =
          Wal.create(
              new RealFileStore(), target.wal(), metadata, new WalConfig(SEGMENT_BYTES, true))) {
        wal.append(
            new WalSnapshot(state.index(), state.term(), state.confState()),
            List.of(),
            new HardState(state.term(), 0, state.index()));
      }
    } finally {
      storage.log().wal().close();
    }
  }

  private static MemberStorage open(Path dataDir) throws StartException {
    ServerConfig here;
    try {
      here = config(dataDir, config.identity().peerUrls().getFirst());
    } catch (Exception impossible) {
      throw new IllegalStateException(impossible);
    }
    return MemberStorage.open(
        here, BackendOptions.of(System::nanoTime, () -> {}), 1 << 30, new Nobody());
  }

  /// There are no other members.
  private record Nobody() implements MemberStorage.Joining {
    @Override
    public InitialCluster join(ServerConfig config) throws StartException {
      throw new StartException("nobody answers");
    }

    @Override
    public InitialCluster listed(ServerConfig settings) throws StartException {
      return InitialCluster.of(settings);
    }

    @Override
    public void requireNew(InitialCluster cluster) throws StartException {
      throw new StartException("it begins anew");
    }

    @Override
    public RunningCluster running() {
      throw new IllegalStateException();
    }
  }

  /// Everything that a start reads, and the rest of it.
  private static String contents(Path dataDir) throws StartException {
    MemberStorage storage = open(dataDir);
    try (Backend backend = storage.backend()) {
      LeaseStore leases = new LeaseStore(2);
      ReplicatedState state =
          new ReplicatedState(
              backend,
              leases,
              new AlarmStore(),
              new ClusterMembership(1, 1, 1, new NoDirectory()),
              () ->
                  KvStore.open(
                      backend,
                      leases,
                      (_, _) -> {},
                      new KvStore.Options(1_000, 0, System::nanoTime, () -> {})));
      List<String> all = new ArrayList<>();
      all.add("revision " + state.kv().revision());
      try (ReadView view = backend.read()) {
        for (Bucket bucket : Bucket.values()) {
          int[] rows = {0, 0};
          view.scan(
              bucket,
              new byte[0],
              null,
              (key, value) -> {
                rows[0]++;
                rows[1] = (rows[1] * 31 + Arrays.hashCode(key)) * 31 + Arrays.hashCode(value);
                if (!Arrays.equals(value, view.get(bucket, key))) {
                  throw new AssertionError(bucket + " has a row that cannot be found");
                }
                return true;
              });
          all.add(bucket + " " + Arrays.toString(rows));
        }
      }
      state.kv().close();
      var memory = storage.log().memory();
      all.add("state " + memory.initialState().hardState());
      long entries = 0;
      for (long at = storage.log().applied() + 1; at <= memory.lastIndex(); at++) {
        for (Entry entry : memory.entries(at, at + 1, Long.MAX_VALUE)) {
          entries = entries * 31 + entry.hashCode();
        }
      }
      all.add("log to " + memory.lastIndex() + " " + entries);
      return String.join("\n", all);
    } finally {
      storage.log().wal().close();
    }
  }

  private record NoDirectory() implements dev.etcdj.core.membership.PeerDirectory {
    @Override
    public void memberAddedOrUpdated(long id, List<String> peerUrls) {}

    @Override
    public void memberRemoved(long id) {}
  }

  private static Path copy(Data data) throws IOException {
    Path target = folder.resolve("copy");
    copyTo(target, data.files());
    return target;
  }

  private static void copyTo(Path target, Path source) throws IOException {
    if (Files.exists(target)) {
      try (Stream<Path> all = Files.walk(target)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
    try (Stream<Path> all = Files.walk(source)) {
      for (Path path : all.toList()) {
        Files.copy(path, target.resolve(source.relativize(path).toString()));
      }
    }
  }

  /// Files by kind.
  private static List<Path> files(Path dataDir, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(dataDir)) {
      return all.filter(path -> path.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private static String turnBit(Path file, Random random) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      long used = used(bytes);
      long at = random.nextLong(used);
      if (STRUCTURE && file.endsWith("db")) {
        at = at / 4096 * 4096 + random.nextInt(100);
      }
      int bit = random.nextInt(8);
      bytes.seek(at);
      int before = bytes.read();
      bytes.seek(at);
      bytes.write(before ^ 1 << bit);
      return file.getFileName() + " byte " + at + " of " + used + " bit " + bit;
    }
  }

  /// The rest of the log's last file is zeros.
  private static long used(RandomAccessFile bytes) throws IOException {
    long used = bytes.length();
    while (used > 0 && isZero(bytes, used - 1)) {
      used--;
    }
    return used;
  }

  private static boolean isZero(RandomAccessFile bytes, long at) throws IOException {
    bytes.seek(at);
    return bytes.read() == 0;
  }

  /// @return "refused", "unharmed", or what is wrong
  private static String start(Path dataDir, String expected) {
    String found;
    try {
      found = contents(dataDir);
    } catch (StartException | StorageException refused) {
      String line = String.valueOf(refused.getMessage());
      if (refused instanceof StorageException damage) {
        line += MemberLog.remedy(damage);
      }
      boolean tells =
          !line.contains("\n") && line.contains(dataDir.toString()) && line.contains("refetch");
      return tells ? "refused" : "refused without cause and remedy: " + line;
    } catch (RuntimeException | Error failure) {
      return "fails: " + failure;
    }
    return found.equals(expected) ? "unharmed" : "goes on with something else";
  }

  @Test
  void noBitTurnsUnseen() throws Exception {
    Random random = new Random(SEED);
    Map<String, Integer> outcomes = new TreeMap<>();
    List<String> wrong = new ArrayList<>();
    for (int i = 0; i < 3 * PLACES; i++) {
      Data data = i % 3 == 0 ? Data.RECEIVED : Data.RUNNING;
      Path dataDir = copy(data);
      String kind = data == Data.RECEIVED ? ".snap.db" : i % 3 == 1 || STRUCTURE ? "/db" : ".wal";
      List<Path> files = files(dataDir, kind);
      String place = turnBit(files.get(random.nextInt(files.size())), random);
      String outcome =
          start(dataDir, data == Data.RUNNING ? expectedOfRunning : expectedOfReceived);
      outcomes.merge(kind + " " + outcome.replaceFirst(":.*", ""), 1, Integer::sum);
      if (!outcome.equals("refused") && !outcome.equals("unharmed")) {
        wrong.add(place + ": " + outcome);
      }
    }
    System.out.println(outcomes);
    assertEquals(List.of(), wrong, () -> String.join("\n", wrong));
  }

  @Test
  void noFileIsCutUnseen() throws Exception {
    List<String> wrong = new ArrayList<>();
    for (String kind : List.of("/db", ".wal")) {
      for (Path original : files(Data.RUNNING.files(), kind)) {
        Path dataDir = copy(Data.RUNNING);
        Path file = dataDir.resolve(Data.RUNNING.files().relativize(original));
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
          long used = used(bytes);
          bytes.setLength(used - used / 3);
        }
        String outcome = start(dataDir, expectedOfRunning);
        if (!outcome.equals("refused")) {
          wrong.add(file.getFileName() + " cut: " + outcome);
        }
      }
    }
    assertTrue(wrong.isEmpty(), () -> String.join("\n", wrong));
  }

  /// To the log alone it looks like a write that a crash has cut off. The store knows better.
  @Test
  void noLogLosesItsEndUnseen() throws Exception {
    Path dataDir = copy(Data.RUNNING);
    Path last = files(dataDir, ".wal").getLast();
    try (RandomAccessFile bytes = new RandomAccessFile(last.toFile(), "rw")) {
      long used = used(bytes);
      bytes.seek(used - 100);
      bytes.write(new byte[100]);
    }
    assertEquals("refused", start(dataDir, expectedOfRunning));
  }

  /// It is refused, or the log makes it good.
  @Test
  void noFileIsOlderUnseen() throws Exception {
    String[] hash = {""};
    Consumer<ManagedChannel> look =
        channel ->
            hash[0] =
                MaintenanceGrpc.newBlockingStub(channel)
                    .hash(HashRequest.getDefaultInstance())
                    .toBuilder()
                    .clearHeader()
                    .toString();
    URI peer = config.identity().peerUrls().getFirst();
    run(config(copy(Data.RUNNING), peer), look);
    String expected = hash[0];
    List<String> outcomes = new ArrayList<>();
    for (Path old : files(folder.resolve("OLD"), "")) {
      String name = folder.resolve("OLD").relativize(old).toString();
      Path now = Data.RUNNING.files().resolve(name);
      if (!Files.isRegularFile(now) || name.contains("db-") || Files.mismatch(old, now) < 0) {
        continue;
      }
      Path dataDir = copy(Data.RUNNING);
      Files.copy(old, dataDir.resolve(name), StandardCopyOption.REPLACE_EXISTING);
      try {
        run(config(dataDir, peer), look);
        assertEquals(expected, hash[0], name);
        outcomes.add("made good " + name);
      } catch (StartException refused) {
        assertTrue(refused.getMessage().contains("etcdutl-j refetch"), refused.getMessage());
        outcomes.add("refused " + name);
      }
    }
    System.out.println(outcomes);
    assertTrue(outcomes.size() > 1);
  }

  /// What turns up when everything is read ends the start like the rest.
  @Test
  void theProcessDoesNotStart() throws Exception {
    Path dataDir = copy(Data.RUNNING);
    turnBitOf("needle", dataDir);
    URI peer = config.identity().peerUrls().getFirst();
    StartException refused =
        assertThrows(StartException.class, () -> EtcdServer.start(config(dataDir, peer)));
    assertTrue(refused.getMessage().contains("/db: is damaged: bucket key"), refused.getMessage());
    assertTrue(refused.getMessage().contains("etcdutl-j refetch"), refused.getMessage());
  }

  /// What a disk spoils while the member runs is found when it is read, and never answered.
  @Test
  void aRunningMemberEndsAtTheFirstTouch() throws Exception {
    Path dataDir = copy(Data.RUNNING);
    URI peer = config.identity().peerUrls().getFirst();
    try (EtcdServer server = EtcdServer.start(config(dataDir, peer))) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      turnBitOf("needle", dataDir);
      RangeRequest get =
          RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("needle")).build();
      assertThrows(StatusRuntimeException.class, () -> KVGrpc.newBlockingStub(channel).range(get));
      Throwable failure = server.failure().get(20, TimeUnit.SECONDS);
      assertTrue(
          failure.getMessage().contains("/db: is damaged: bucket key"), failure.getMessage());
      channel.shutdownNow();
    }
  }

  /// A start does not read a large value, so it has to know that the member has found damage.
  @Test
  void aMemberThatEndedOnALargeValueDoesNotStartAgain() throws Exception {
    Path dataDir = copy(Data.RUNNING);
    ServerConfig here = config(dataDir, config.identity().peerUrls().getFirst());
    ByteString key = ByteString.copyFromUtf8("large");
    byte[] noise = new byte[1_000];
    new Random(SEED).nextBytes(noise);
    ByteString value = ByteString.copyFromUtf8("large-value").concat(ByteString.copyFrom(noise));
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).build();
    run(here, channel -> assertFalse(KVGrpc.newBlockingStub(channel).put(put).hasPrevKv()));
    Path db = new DataDir(dataDir).db();
    byte[] intact = Files.readAllBytes(db);
    turnBitOf("large", dataDir);
    RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
    run(
        here,
        channel ->
            assertThrows(
                StatusRuntimeException.class, () -> KVGrpc.newBlockingStub(channel).range(get)));

    String said = assertThrows(StartException.class, () -> EtcdServer.start(here)).getMessage();
    assertTrue(said.contains("/db: is damaged: bucket key") && said.contains("refetch"), said);

    Files.write(db, intact);
    run(
        here,
        channel ->
            assertEquals(value, KVGrpc.newBlockingStub(channel).range(get).getKvs(0).getValue()));
    assertFalse(Files.exists(db.resolveSibling("damaged")));
  }

  /// Turns a bit in the value that begins with `text`, wherever the store has it.
  private static void turnBitOf(String text, Path dataDir) throws IOException {
    Path db = new DataDir(dataDir).db();
    String all = Files.readString(db, StandardCharsets.ISO_8859_1);
    int at = all.indexOf(text + "-value");
    assertTrue(at > 0);
    try (RandomAccessFile bytes = new RandomAccessFile(db.toFile(), "rw")) {
      while (at > 0) {
        bytes.seek(at);
        bytes.write(text.charAt(0) ^ 1);
        at = all.indexOf(text + "-value", at + 1);
      }
    }
  }
}
