package dev.etcdj.server.integration;

import static dev.etcdj.server.integration.DiskCluster.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.cluster.corruption.EffectCheck;
import dev.etcdj.server.durable.RefetchRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantee: an entry that does something else on one member raises CORRUPT for that member within
/// a second, with no setting, and the log names the entry. Method: three members on disk; a key's
/// version is changed in the file of one while it is stopped, so that the next put of the key has
/// another effect there. Clients of all members write other keys as fast as they can meanwhile.
@NullUnmarked
class EffectCheckTest {
  private static final int SPOILED = 2;
  private static final int CLIENTS = 12;

  @TempDir Path folder;

  private DiskCluster cluster;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(EffectCheck.class);

  @BeforeEach
  void startAndSpoil() throws Exception {
    log.start();
    logger.addAppender(log);
    cluster = new DiskCluster(folder, 3);
    cluster.start(_ -> {});
    // Only the member that responds is sure to have the key in its store.
    ManagedChannel channel = cluster.channel(SPOILED);
    put(channel, "k");
    put(channel, "other");
    channel.shutdownNow();
    cluster.close();
    spoil(cluster.dataDir(SPOILED).resolve("member/snap"));
    cluster.start(_ -> {});
    for (int client = 0; client < CLIENTS; client++) {
      ManagedChannel own = cluster.channel(client % cluster.size);
      clients.execute(() -> keepWriting(own));
    }
  }

  private void keepWriting(ManagedChannel channel) {
    while (!clients.isShutdown()) {
      try {
        put(channel, "load");
      } catch (StatusRuntimeException refusedOrAway) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      }
    }
    channel.shutdownNow();
  }

  @AfterEach
  void stop() {
    clients.close();
    cluster.close();
    logger.detachAppender(log);
  }

  private static void spoil(Path store) throws IOException {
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
              change.put(Bucket.KEY, key, otherVersion(value));
              return false;
            });
      }
      change.publish();
    }
  }

  private static byte[] otherVersion(byte[] row) {
    try {
      return KeyValue.parseFrom(row).toBuilder().setVersion(7).build().toByteArray();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void theMemberIsNamedWithinASecond() throws Exception {
    ManagedChannel channel = cluster.channel(0);
    for (int i = 0; i < 40; i++) {
      put(channel, "other");
    }
    assertEquals(List.of(), CorruptionTest.alarms(channel));
    put(channel, "k");
    long began = System.nanoTime();
    TestMember.await(() -> !CorruptionTest.alarms(channel).isEmpty());
    long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
    assertEquals(
        List.of(
            AlarmMember.newBuilder()
                .setMemberID(cluster.server(SPOILED).memberId())
                .setAlarm(AlarmType.CORRUPT)
                .build()),
        CorruptionTest.alarms(channel));
    assertTrue(took < 1_000, "it took " + took + " ms");
    var pairs = log.list.getFirst().getKeyValuePairs();
    assertEquals("first-index", pairs.getFirst().key);
    assertEquals(pairs.get(0).value, pairs.get(1).value, "one entry is named");
    channel.shutdownNow();
  }

  private static void disarm(ManagedChannel channel) {
    for (AlarmMember alarm : CorruptionTest.alarms(channel)) {
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                      .setMemberID(alarm.getMemberID())
                      .setAlarm(alarm.getAlarm())
                      .build());
    }
  }

  /// The alarm comes back for as long as the member differs, and not when it has everything anew.
  @Test
  void onlyARepairEndsIt() throws Exception {
    ManagedChannel channel = cluster.channel(0);
    put(channel, "k");
    TestMember.await(() -> !CorruptionTest.alarms(channel).isEmpty());
    disarm(channel);
    TestMember.await(() -> !CorruptionTest.alarms(channel).isEmpty());
    cluster.end(SPOILED);
    assertTrue(RefetchRequest.write(cluster.dataDir(SPOILED), null));
    cluster.begin(SPOILED, _ -> {});
    cluster.awaitReady();
    disarm(channel);
    double before = compared();
    for (int i = 0; i < 5; i++) {
      put(channel, "k");
    }
    // The members are compared again, and there is nothing to find.
    TestMember.await(() -> compared() >= before + 10);
    assertEquals(List.of(), CorruptionTest.alarms(channel));
    channel.shutdownNow();
  }

  /// What the leaders of all members have compared.
  private double compared() {
    double all = 0;
    for (int i = 0; i < cluster.size; i++) {
      URI url =
          URI.create(
              "http://127.0.0.1:"
                  + cluster.server(i).clientAddresses().getFirst().getPort()
                  + "/metrics");
      try (HttpClient client = HttpClient.newHttpClient()) {
        all +=
            client
                .send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString())
                .body()
                .lines()
                .filter(line -> line.startsWith("etcdj_server_effects_compared_total "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
      } catch (IOException | InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
    return all;
  }
}
