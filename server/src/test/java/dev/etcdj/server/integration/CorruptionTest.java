package dev.etcdj.server.integration;

import static dev.etcdj.server.integration.DiskCluster.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantees that a member whose store differs is found (MAINT-60..73). Method: three members on
/// disk, one of which has a value changed in its file while it is stopped.
@NullUnmarked
class CorruptionTest {
  private static final int SPOILED = 2;

  @TempDir Path folder;

  private DiskCluster cluster;

  @BeforeEach
  void startAndSpoil() throws Exception {
    cluster = new DiskCluster(folder, 3);
    cluster.start(_ -> {});
    ManagedChannel channel = cluster.channel(0);
    for (int i = 0; i < 5; i++) {
      put(channel, "k" + i);
    }
    channel.shutdownNow();
    cluster.close();
    spoil(cluster.dataDir(SPOILED).resolve("member/snap"));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /// Changes the first value and leaves everything else as it was.
  static void spoil(Path store) throws IOException {
    try (LmdbBackend backend =
        LmdbBackend.open(
            store, LmdbOptions.DEFAULT, BackendOptions.of(System::nanoTime, () -> {}))) {
      WriteBatch change = backend.begin();
      try (ReadView view = backend.read()) {
        view.scan(
            Bucket.KEY,
            new byte[0],
            null,
            (key, value) -> {
              change.put(Bucket.KEY, key, otherValue(value));
              return false;
            });
      }
      change.publish();
    }
  }

  private static byte[] otherValue(byte[] row) {
    try {
      return KeyValue.parseFrom(row).toBuilder()
          .setValue(ByteString.copyFromUtf8("spoiled"))
          .build()
          .toByteArray();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  static List<AlarmMember> alarms(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel)
        .alarm(AlarmRequest.getDefaultInstance())
        .getAlarmsList();
  }

  private void expectAlarm(ManagedChannel channel) throws InterruptedException {
    TestMember.await(() -> !alarms(channel).isEmpty());
    assertEquals(
        List.of(
            AlarmMember.newBuilder()
                .setMemberID(cluster.server(SPOILED).memberId())
                .setAlarm(AlarmType.CORRUPT)
                .build()),
        alarms(channel));
    StatusRuntimeException refused =
        assertThrows(StatusRuntimeException.class, () -> put(channel, "more"));
    assertEquals("DATA_LOSS: etcdserver: corrupt cluster", refused.getMessage());
  }

  /// MAINT-65, MAINT-66
  @Test
  void theLeaderComparesStoresAndAccusesTheOneThatDiffers() throws Exception {
    // A leader judges by its own store, so the one that differs must not be asked.
    for (int i = 0; i < 3; i++) {
      long period = i == SPOILED ? 0 : TimeUnit.MILLISECONDS.toNanos(300);
      cluster.begin(i, all -> all.corruption(checks -> checks.periodNanos(period)));
    }
    cluster.awaitReady();
    lead(0);
    ManagedChannel channel = cluster.channel(0);
    expectAlarm(channel);
    channel.shutdownNow();
  }

  /// MAINT-70..73: the majority decides who is wrong, whoever leads.
  @Test
  void theHashesOfACompactionTellWhoDiffers() throws Exception {
    cluster.start(
        all ->
            all.features(gates -> gates.set(Map.of(Feature.COMPACT_HASH_CHECK, true)))
                .corruption(
                    checks ->
                        checks.compactionHashesPeriodNanos(TimeUnit.MILLISECONDS.toNanos(300))));
    ManagedChannel channel = cluster.channel(0);
    long revision = put(channel, "last");
    assertEquals(List.of(), alarms(channel));
    var _ =
        KVGrpc.newBlockingStub(channel)
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    expectAlarm(channel);
    channel.shutdownNow();
  }

  @Test
  void bothChecksHaveTheirTurnThoughTheyFallDueTogether() throws Exception {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger("dev.etcdj.server.cluster.corruption");
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
    try {
      long period = TimeUnit.MILLISECONDS.toNanos(200);
      cluster.start(
          all ->
              all.features(gates -> gates.set(Map.of(Feature.COMPACT_HASH_CHECK, true)))
                  .corruption(
                      checks -> checks.periodNanos(period).compactionHashesPeriodNanos(period)));
      for (String line :
          List.of("finished peer corruption check", "finished compaction hash check")) {
        TestMember.await(
            () -> List.copyOf(log.list).stream().anyMatch(e -> e.getMessage().equals(line)));
      }
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
  }

  /// MAINT-60..62
  @Test
  void aMemberThatDiffersDoesNotStart() throws Exception {
    Consumer<ServerConfig.Builder> careful =
        all -> all.features(gates -> gates.set(Map.of(Feature.INITIAL_CORRUPT_CHECK, true)));
    cluster.begin(0, careful); // nobody answers: that is no reason
    cluster.begin(1, careful);
    cluster.awaitReady();
    StartException refused =
        assertThrows(StartException.class, () -> cluster.begin(SPOILED, careful));
    assertTrue(
        String.valueOf(refused.getMessage()).endsWith(" found data inconsistency with peers"),
        refused.getMessage());
  }

  /// MAINT-74
  @Test
  void hashesAreToldToMembers() throws Exception {
    cluster.start(_ -> {});
    String id = Long.toHexString(cluster.server(0).clusterId());
    assertEquals("412 cluster ID mismatch\n", ask("{}", "abc"));
    assertEquals("400 error unmarshalling request\n", ask("[", id));
    assertEquals(
        "400 mvcc: required revision is a future revision\n", ask("{\"revision\":99}", id));
    String answer = ask("{\"revision\":3}", id);
    assertTrue(
        answer.matches(
            "200 \\{\"header\":\\{\"revision\":6},\"hash\":[0-9]+,(\"compact_revision\":-1,)?\"hash_revision\":3}"),
        answer);
  }

  private String ask(String body, String clusterId) throws Exception {
    URI url = URI.create(cluster.peerUrl(0) + "/members/hashkv");
    HttpRequest request =
        HttpRequest.newBuilder(url)
            .method("GET", HttpRequest.BodyPublishers.ofString(body))
            .header("X-Etcd-Cluster-ID", clusterId)
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      var answer = client.send(request, BodyHandlers.ofString());
      return answer.statusCode() + " " + answer.body();
    }
  }

  private void lead(int wanted) throws InterruptedException {
    long id = cluster.server(wanted).memberId();
    TestMember.await(
        () -> {
          for (int i = 0; i < 3; i++) {
            ManagedChannel channel = cluster.channel(i);
            try {
              var _ =
                  MaintenanceGrpc.newBlockingStub(channel)
                      .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
              return true;
            } catch (StatusRuntimeException notLeader) {
              // The next one may be.
            } finally {
              channel.shutdownNow();
            }
          }
          return false;
        });
  }
}
