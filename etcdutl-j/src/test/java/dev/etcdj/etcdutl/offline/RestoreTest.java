package dev.etcdj.etcdutl.offline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashKVResponse;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantee: a member starts on what was restored and has all that the backup held: keys with
/// their versions and history, leases with their keys, users, the compacted revision; only the
/// cluster is a new one. Method: a backup that etcd 3.7.1 wrote, a real member, and the HashKV that
/// etcd gives for the same file.
class RestoreTest {
  private static final int ETCDS_HASH = 1474886083;
  private static final long REVISION = 39;
  private static final long COMPACTED = 20;
  private final URI peer = URI.create("http://127.0.0.1:" + FreePorts.next());
  @TempDir Path folder;
  private Path backup;

  RestoreTest() throws Exception {}

  @BeforeEach
  void unpack() throws Exception {
    backup = folder.resolve("backup.db");
    try (InputStream in =
        new GZIPInputStream(
            RestoreTest.class.getResourceAsStream("/dev/etcdj/etcdutl/etcd-3.7.1.db.gz"))) {
      Files.copy(in, backup);
    }
  }

  private ServerConfig config(Path dataDir) throws Exception {
    return config(dataDir, null);
  }

  private ServerConfig config(Path dataDir, @Nullable Path walDir) throws Exception {
    return ServerConfig.builder()
        .identity(
            identity ->
                identity
                    .name("restored")
                    .advertisePeerUrls(List.of(peer))
                    .advertiseClientUrls(List.of(URI.create("http://127.0.0.1:2379"))))
        .cluster(cluster -> cluster.initialMembers("restored=" + peer))
        .clients(clients -> clients.url("http://127.0.0.1:0"))
        .peers(peers -> peers.url(peer.toString()))
        .storage(storage -> storage.dataDir(dataDir).walDir(walDir).walSegmentBytes(1 << 20))
        .build();
  }

  private interface Questions {
    void ask(ManagedChannel channel) throws Exception;
  }

  private static void serving(ServerConfig config, Questions questions) throws Exception {
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      try {
        questions.ask(channel);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static HashKVResponse hash(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
  }

  /// All but the last step of a restore is done, or hardly anything: the member must not begin an
  /// empty cluster beside it.
  @Test
  void aRestoreThatWasCutOffIsNotServed() throws Exception {
    Path made = folder.resolve("made");
    ServerConfig config = config(made);
    new Restore(config, backup, 0).run(true);
    Path building = Files.createDirectory(made.resolve("restoring"));
    Files.move(made.resolve("member"), building.resolve("member"));
    String expected =
        "data directory \"%s\" holds a restore that was cut off: remove \"%s\" and restore again"
            .formatted(made, building);
    assertEquals(
        expected,
        assertThrows(StartException.class, () -> EtcdServer.start(config).close()).getMessage());
    assertFalse(Files.exists(made.resolve("member")));
    // Cut off behind the last step: all is there.
    Files.move(building.resolve("member"), made.resolve("member"));
    serving(config, channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
  }

  @Test
  void aMembersOwnStoreIsReadAsABackupOnceTheMemberHasEnded() throws Exception {
    ServerConfig first = config(folder.resolve("first"));
    new Restore(first, backup, 0).run(true);
    Path store = folder.resolve("first/member/snap/db");
    serving(
        first,
        _ -> {
          var inUse = assertThrows(OfflineException.class, () -> HistoryHash.of(store, 0));
          assertTrue(inUse.getMessage().contains("in use"), inUse.getMessage());
        });
    byte[] before = Files.readAllBytes(store);
    assertEquals(ETCDS_HASH, HistoryHash.of(store, 0).hash());
    assertArrayEquals(before, Files.readAllBytes(store));

    ServerConfig second = config(folder.resolve("second"));
    new Restore(second, Files.copy(store, folder.resolve("copied.db")), 0).run(false);
    serving(second, channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
  }

  @Test
  void theUsualPlaceOfTheLogMayBeSpeltOtherwise() throws Exception {
    Path made = folder.resolve("made");
    ServerConfig config = config(made, folder.resolve("./made/member/wal"));
    new Restore(config, backup, 0).run(true);
    serving(config, channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
  }

  @Test
  void aFailedRestoreRemovesItsOwnLogAndNoOther() throws Exception {
    Path made = folder.resolve("made");
    Path log = folder.resolve("log");
    // In the way of the last step.
    Path obstacle = made.resolve("member/obstacle");
    Restore failing = new Restore(config(made, obstacle), backup, 0);
    assertThrows(OfflineException.class, () -> failing.run(true));
    assertFalse(Files.exists(made));

    new Restore(config(folder.resolve("first"), log), backup, 0).run(true);
    Restore second = new Restore(config(made, made.resolve("../log")), backup, 0);
    assertThrows(StorageException.class, () -> second.run(true));
    serving(
        config(folder.resolve("first"), log),
        channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
  }

  @Test
  void aRowOnWhichNoMemberCouldStartIsRefused() throws Exception {
    Path bad = folder.resolve("bad.db");
    try (BboltWriter writer = BboltWriter.create(bad)) {
      writer.bucket("key");
      writer.put(
          RevisionKey.encode(2, 0, false),
          WireKeyValue.encode(new byte[] {'k'}, 3, 3, 1, ByteString.EMPTY, 0));
      writer.finish();
    }
    Restore restore = new Restore(config(folder.resolve("made")), bad, 0);
    String said = assertThrows(StorageException.class, () -> restore.run(false)).getMessage();
    assertTrue(said.endsWith("value is of revision 3"), said);
    assertFalse(Files.exists(folder.resolve("made")));
  }

  @Test
  void aMemberHasAllThatTheBackupHeld() throws Exception {
    ServerConfig config = config(folder.resolve("made"));
    new Restore(config, backup, 0).run(true);
    serving(
        config,
        channel -> {
          HashKVResponse hash = hash(channel);
          assertEquals(ETCDS_HASH, hash.getHash());
          assertEquals(REVISION, hash.getHeader().getRevision());
          assertEquals(COMPACTED, hash.getCompactRevision());
          var keys = KVGrpc.newBlockingStub(channel);
          ByteString k1 = ByteString.copyFromUtf8("k1");
          assertEquals(6, keys.range(get(k1, 0)).getKvs(0).getVersion());
          assertEquals("v29", keys.range(get(k1, 33)).getKvs(0).getValue().toStringUtf8());
          assertThrows(StatusRuntimeException.class, () -> keys.range(get(k1, COMPACTED - 1)));
          assertEquals(
              List.of("root", "u"),
              AuthGrpc.newBlockingStub(channel)
                  .userList(AuthUserListRequest.getDefaultInstance())
                  .getUsersList());
          var leases = LeaseGrpc.newBlockingStub(channel);
          var listed = leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance());
          assertEquals(2, listed.getLeasesCount());
          assertEquals(
              1,
              listed.getLeasesList().stream()
                  .mapToInt(
                      lease ->
                          leases
                              .leaseTimeToLive(
                                  LeaseTimeToLiveRequest.newBuilder()
                                      .setID(lease.getID())
                                      .setKeys(true)
                                      .build())
                              .getKeysCount())
                  .sum());
          List<Member> members =
              ClusterGrpc.newBlockingStub(channel)
                  .memberList(MemberListRequest.getDefaultInstance())
                  .getMembersList();
          assertEquals(1, members.size());
          assertEquals(peer.toString(), members.getFirst().getPeerURLs(0));
          var put = keys.put(PutRequest.newBuilder().setKey(k1).build());
          assertEquals(REVISION + 1, put.getHeader().getRevision());
        });
    serving(config, channel -> assertEquals(REVISION + 1, hash(channel).getHeader().getRevision()));
  }

  private static RangeRequest get(ByteString key, long revision) {
    return RangeRequest.newBuilder().setKey(key).setRevision(revision).build();
  }

  @Test
  void expiringLeasesAreUnknownToTheirHoldersAndKeepTheirKeys() throws Exception {
    ServerConfig plain = config(folder.resolve("plain"));
    new Restore(plain, backup, 0).run(true);
    List<KeyValue> before = new ArrayList<>();
    serving(plain, channel -> before.addAll(leasedKeys(channel)));
    KeyValue held = before.getFirst();

    ServerConfig config = config(folder.resolve("made"));
    new Restore(config, backup, 1_000).expiringLeases(true).run(true);
    serving(
        config,
        channel -> {
          KeyValue moved = leasedKeys(channel).getFirst();
          assertEquals(held, moved.toBuilder().setLease(held.getLease()).build());
          var leases = LeaseGrpc.newBlockingStub(channel);
          var ask = LeaseTimeToLiveRequest.newBuilder().setKeys(true);
          assertEquals(-1, leases.leaseTimeToLive(ask.setID(held.getLease()).build()).getTTL());
          var lease = leases.leaseTimeToLive(ask.setID(moved.getLease()).build());
          assertEquals(List.of(held.getKey()), lease.getKeysList());
        });
  }

  private static List<KeyValue> leasedKeys(ManagedChannel channel) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    return KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build())
        .getKvsList()
        .stream()
        .filter(kv -> kv.getLease() != 0)
        .toList();
  }

  @Test
  void aBumpedRevisionHasNoHistoryBeforeIt() throws Exception {
    ServerConfig config = config(folder.resolve("made"));
    new Restore(config, backup, 1_000).run(true);
    serving(
        config,
        channel -> {
          assertEquals(REVISION + 1_000, hash(channel).getHeader().getRevision());
          assertEquals(REVISION + 1_000, hash(channel).getCompactRevision());
          ByteString k1 = ByteString.copyFromUtf8("k1");
          var keys = KVGrpc.newBlockingStub(channel);
          assertEquals(6, keys.range(get(k1, 0)).getKvs(0).getVersion());
          assertThrows(StatusRuntimeException.class, () -> keys.range(get(k1, REVISION)));
        });
  }

  @Test
  void nothingIsLeftOfWhatFailed() throws Exception {
    byte[] bytes = Files.readAllBytes(backup);
    bytes[5 * 4_096]++;
    Files.write(backup, bytes);
    Path made = folder.resolve("made");
    assertThrows(OfflineException.class, () -> new Restore(config(made), backup, 0).run(true));
    assertFalse(Files.exists(made));
    Files.createDirectory(made);
    assertThrows(OfflineException.class, () -> new Restore(config(made), backup, 0).run(true));
    assertTrue(Files.exists(made));
    Files.createFile(made.resolve("something"));
    assertEquals(
        "data-dir \"" + made + "\" not empty or could not be read",
        assertThrows(OfflineException.class, () -> new Restore(config(made), backup, 0).run(true))
            .getMessage());
  }

  @Test
  void defragmentationKeepsTheStore() throws Exception {
    Path made = folder.resolve("made");
    ServerConfig config = config(made);
    new Restore(config, backup, 0).run(true);
    long before = Files.size(made.resolve("member/snap/db"));
    OfflineDefragmentation.run(made);
    assertTrue(Files.size(made.resolve("member/snap/db")) <= before);
    serving(config, channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
  }

  @Test
  void freshVolumesCountAsEmpty() throws Exception {
    Path data = folder.resolve("data");
    Path wal = folder.resolve("wal");
    Files.createDirectories(data.resolve("lost+found"));
    Files.createDirectories(wal.resolve("lost+found"));
    new Restore(config(data, wal), backup, 0).run(true);
    serving(config(data, wal), channel -> assertEquals(ETCDS_HASH, hash(channel).getHash()));
    assertTrue(Files.exists(data.resolve("lost+found")));
    assertTrue(Files.exists(wal.resolve("lost+found")));
  }

  /// Scripts wait for these lines of etcdutl 3.7.1.
  @Test
  void restoreAndDefragmentationLogWhatEtcdutlLogs() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger("dev.etcdj");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    Level level = logger.getLevel();
    logger.setLevel(Level.INFO);
    logger.addAppender(lines);
    try {
      new Restore(config(folder.resolve("made")), backup, 100).run(true);
      OfflineDefragmentation.run(folder.resolve("made"));
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(level);
    }
    assertEquals(
        List.of(
            "restoring snapshot",
            "Trimming membership information from the backend...",
            "bumping latest revision",
            "marking revision compacted",
            "added member",
            "restored snapshot",
            "defragmenting",
            "finished defragmenting directory"),
        lines.list.stream()
            .filter(line -> line.getThreadName().equals(Thread.currentThread().getName()))
            .map(ILoggingEvent::getMessage)
            .toList());
    for (ILoggingEvent line : lines.list) {
      if (line.getMessage().contains("defragmenting")) {
        Map<String, Object> fields = new HashMap<>();
        line.getKeyValuePairs().forEach(field -> fields.put(field.key, field.value));
        for (String size : List.of("current-db-size", "current-db-size-in-use")) {
          long kilobytes = Math.round((Long) fields.get(size + "-bytes") / 1000.0);
          assertEquals(kilobytes + " kB", fields.get(size), line.getMessage());
        }
      }
    }
  }
}
