package sample;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.containers.EtcdContainer;
import dev.etcdj.junit.EmbeddedEtcd;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.config.ListenConfig;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: the parts of etcd-j that depend on a library work with the framework's version of it.
/// `testing/libraries/sample/run` adds this class to the Spring Boot and Quarkus samples.
@Timeout(60)
class LibrariesTest {
  private static final ByteString KEY = copyFromUtf8("key");

  private static URI finished;

  @Test
  @EmbeddedEtcd(members = 3)
  void aClusterOutlivesItsLeader(Client client, EtcdCluster cluster) throws Exception {
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    client.kv().put(KEY, large).join();
    cluster.stop(cluster.leader());
    assertEquals(large, client.kv().get(KEY).join().kvs().getFirst().value());
  }

  @Test
  @EmbeddedEtcd
  void aWatchSeesALeaseExpire(Client client, MovableClock clock) throws Exception {
    long lease = client.lease().grant(3_600).join().id();
    long put = client.kv().put(PutRequest.of(KEY, KEY).withLease(lease)).join().header().revision();
    try (var watch = client.blocking().watch(WatchRequest.of(KeyRange.prefix(KEY)).from(put + 1))) {
      clock.advance(Duration.ofHours(1));
      var changes = (WatchResponse.Events) watch.take();
      assertEquals(KEY, changes.events().getFirst().kv().key());
    }
  }

  @Test
  @EmbeddedEtcd
  void httpIsServed(@Endpoint String endpoint) throws Exception {
    finished = URI.create(endpoint);
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest put =
          HttpRequest.newBuilder(finished.resolve("/v3/kv/put"))
              .POST(BodyPublishers.ofString("{\"key\": \"YQ==\"}"))
              .build();
      String response = http.send(put, BodyHandlers.ofString()).body();
      assertTrue(response.contains("\"revision\":\"2\""), response);
      HttpRequest scrape = HttpRequest.newBuilder(finished.resolve("/metrics")).build();
      String metrics = http.send(scrape, BodyHandlers.ofString()).body();
      assertTrue(metrics.contains("jvm_memory_used_bytes"), metrics);
      assertTrue(metrics.contains("\netcd_debugging_mvcc_keys_total 1\n"), metrics);
      String fsyncs = "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} ";
      assertTrue(metrics.contains(fsyncs) && !metrics.contains(fsyncs + "0\n"), metrics);
    }
  }

  @AfterAll
  static void aMemberIsClosedAfterItsTest() {
    assertThrows(
        ConnectException.class, () -> new Socket(finished.getHost(), finished.getPort()).close());
  }

  @Test
  void aClusterRunsWithoutSockets() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().withoutSockets().startCluster(3);
        Client client =
            Client.open(ClientConfig.builder().endpoints(cluster.endpoints()).build())) {
      client.kv().put(KEY, KEY).join();
      assertEquals(1, client.kv().get(KEY).join().count());
    }
  }

  @Test
  void tlsIsServedAndVerified() throws Exception {
    Consumer<ListenConfig.Builder> selfSigned =
        clients -> clients.url("https://127.0.0.1:0").tls(tls -> tls.auto(true));
    try (EtcdServer server =
            EtcdServer.builder().settings(config -> config.clients(selfSigned)).start();
        Client trusting = open(server, new TlsOptions(null, null, null, true), 30);
        Client verifying = open(server, TlsOptions.SYSTEM, 1)) {
      trusting.kv().put(KEY, KEY).join();
      assertThrows(EtcdException.class, () -> verifying.blocking().kv().get(KEY));
    }
  }

  private static Client open(EtcdServer server, TlsOptions tls, int timeoutSeconds) {
    return Client.open(
        ClientConfig.builder()
            .endpoints(server.endpoint())
            .tls(tls)
            .callTimeout(Duration.ofSeconds(timeoutSeconds))
            .build());
  }

  /// Starting it would need a container engine.
  @Test
  void aContainerIsConfigured() {
    assertEquals(List.of(2379), EtcdContainer.ofEtcd().getExposedPorts());
  }
}
