package dev.etcdj.server.integration;

import static dev.etcdj.server.integration.DiskCluster.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member whose store or log is damaged, or gone, has everything again after one
/// command and a start, while the others take writes; and it does not start where it could break a
/// promise. Method: three members on disk, one of which is ended, damaged and started again under
/// load.
@NullUnmarked
class RefetchTest {
  private static final int DAMAGED = 2;

  @TempDir Path folder;

  private DiskCluster cluster;
  private volatile boolean writing = true;
  private final List<String> acknowledged = new ArrayList<>();
  private Thread writer;

  @BeforeEach
  void startAndEndOne() throws Exception {
    cluster = new DiskCluster(folder, 3);
    cluster.start(_ -> {});
    writer = Thread.ofPlatform().start(this::write);
    TestMember.await(() -> acknowledgedSoFar() > 20);
    cluster.end(DAMAGED);
  }

  @AfterEach
  void stop() throws Exception {
    writing = false;
    writer.join();
    cluster.close();
  }

  private void write() {
    ManagedChannel channel = cluster.channel(0);
    for (int i = 0; writing; i++) {
      try {
        var _ = put(channel, "k" + i);
        synchronized (acknowledged) {
          acknowledged.add("k" + i);
        }
      } catch (StatusRuntimeException noLeader) {
        // The next one counts.
      }
    }
    channel.shutdownNow();
  }

  private int acknowledgedSoFar() {
    synchronized (acknowledged) {
      return acknowledged.size();
    }
  }

  /// Returns whether the WAL recorded the member's vote.
  private boolean refetch() throws StartException {
    return RefetchRequest.write(cluster.dataDir(DAMAGED), null);
  }

  private Path member() {
    return cluster.dataDir(DAMAGED).resolve("member");
  }

  /// All that was acknowledged is on the member itself, and the stores are the same.
  private void expectEverything() throws Exception {
    cluster.begin(DAMAGED, _ -> {});
    cluster.server(DAMAGED).ready().get(20, TimeUnit.SECONDS);
    int before = acknowledgedSoFar();
    TestMember.await(() -> acknowledgedSoFar() > before + 20);
    writing = false;
    writer.join();
    assertFalse(Files.exists(cluster.dataDir(DAMAGED).resolve("refetch")));
    ManagedChannel own = cluster.channel(DAMAGED);
    ManagedChannel other = cluster.channel(0);
    var kv = KVGrpc.newBlockingStub(own);
    var all =
        kv.range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setKeysOnly(true)
                .build());
    List<String> keys = all.getKvsList().stream().map(kvs -> kvs.getKey().toStringUtf8()).toList();
    assertTrue(keys.containsAll(acknowledged));
    HashKVRequest now =
        HashKVRequest.newBuilder().setRevision(all.getHeader().getRevision()).build();
    assertEquals(
        MaintenanceGrpc.newBlockingStub(other).hashKV(now).getHash(),
        MaintenanceGrpc.newBlockingStub(own).hashKV(now).getHash());
    own.shutdownNow();
    other.shutdownNow();
  }

  private static void delete(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  @Test
  void aDamagedStoreIsReplaced() throws Exception {
    Files.write(member().resolve("snap/db"), new byte[100_000]);
    Path operatorsCopy = Files.writeString(member().resolve("snap/db.bak"), "kept");
    assertTrue(refetch());
    expectEverything();
    assertTrue(Files.exists(operatorsCopy));
  }

  @Test
  void aDamagedLogIsReplaced() throws Exception {
    Path segment;
    try (Stream<Path> log = Files.list(member().resolve("wal"))) {
      segment = log.filter(file -> file.toString().endsWith(".wal")).findFirst().orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(segment);
    bytes[400] ^= 4;
    Files.write(segment, bytes);
    assertFalse(refetch());
    expectEverything();
  }

  @Test
  void aMemberThatHasLostEverythingComesBack() throws Exception {
    delete(cluster.dataDir(DAMAGED));
    assertFalse(refetch());
    assertEquals(
        "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(member())));
    expectEverything();
  }

  @Test
  void itDoesNotMakeAClusterOfItsOwnWithWhatItFetches() throws Exception {
    var _ = refetch();
    StartException refused =
        assertThrows(
            StartException.class,
            () -> cluster.begin(DAMAGED, all -> all.cluster(own -> own.forceNew(true))));
    assertTrue(refused.getMessage().endsWith("without --force-new-cluster"), refused.getMessage());
    expectEverything();
  }

  @Test
  void aLogBehindALinkStaysOnItsDisk() throws Exception {
    Path elsewhere = Files.move(member().resolve("wal"), folder.resolve("elsewhere"));
    Files.createSymbolicLink(member().resolve("wal"), elsewhere);
    var _ = refetch();
    expectEverything();
    assertTrue(Files.isSymbolicLink(member().resolve("wal")));
  }

  private static HttpResponse<String> post(URI peerUrl, String path, long... numbers)
      throws IOException, InterruptedException {
    ByteBuffer body = ByteBuffer.allocate(Long.BYTES * numbers.length);
    body.asLongBuffer().put(numbers);
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client.send(
          HttpRequest.newBuilder(peerUrl.resolve(path))
              .POST(HttpRequest.BodyPublishers.ofByteArray(body.array()))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private void assertRefused(String why, String path, long... numbers) throws Exception {
    HttpResponse<String> response = post(cluster.peerUrl(0), path, numbers);
    assertEquals(409, response.statusCode());
    assertTrue(response.body().contains(why), response.body());
  }

  @Test
  void aCallerGetsNoCopyAlsoWhileAMemberIsDown() throws Exception {
    long id = cluster.server(0).clusterId();
    assertRefused("only to etcd-j 0.7 or later", "/members/store", 1, id, 1);
    assertRefused("only to etcd-j 0.7 or later", "/members/store", 2, id, 7, 0);
    assertRefused("cannot reach the caller", "/members/store/send", id, 7);
    assertRefused("cluster ID mismatch", "/members/store/send", 0, 7);
    assertRefused("cluster ID mismatch", "/members/store", 0, 0);
  }

  @Test
  void aMemberGetsNoCopyAtAnotherUrlThanItsRegisteredOne() throws Exception {
    var _ = refetch();
    List<URI> elsewhere = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    StartException refused =
        assertThrows(
            StartException.class,
            () -> cluster.begin(DAMAGED, all -> all.peers(peers -> peers.urls(elsewhere))));
    assertTrue(refused.getMessage().contains("cannot reach the caller"), refused.getMessage());
    expectEverything();
  }

  @Test
  void aCorruptMemberGivesNoCopy() throws Exception {
    ManagedChannel channel = cluster.channel(0);
    for (int donor = 0; donor < DAMAGED; donor++) {
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                      .setMemberID(cluster.server(donor).memberId())
                      .setAlarm(AlarmType.CORRUPT)
                      .build());
    }
    channel.shutdownNow();
    var _ = refetch();
    StartException refused =
        assertThrows(StartException.class, () -> cluster.begin(DAMAGED, _ -> {}));
    assertTrue(refused.getMessage().contains("it is corrupt itself"), refused.getMessage());
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void itDoesNotStartWhenItCouldVoteTwice() throws Exception {
    writing = false;
    writer.join();
    delete(cluster.dataDir(DAMAGED));
    var _ = refetch();
    cluster.end(1);
    StartException refused =
        assertThrows(StartException.class, () -> cluster.begin(DAMAGED, _ -> {}));
    assertTrue(
        refused.getMessage().startsWith("no other member gives a copy of its store"),
        refused.getMessage());
  }
}
