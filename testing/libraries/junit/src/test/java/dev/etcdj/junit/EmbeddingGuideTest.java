package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what `docs/embedding.md` and `docs/java-projects.md` show works. Each snippet is run
/// here, or is part of a sample that CI runs.
class EmbeddingGuideTest {
  @Test
  void everySnippetIsRun() throws IOException {
    Snippets.assertRun("docs/embedding.md", getClass());
    Snippets.assertRun("README.md", getClass());
    Snippets.assertRun("docs/java-projects.md", getClass());
  }

  @Test
  void withoutSockets() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().withoutSockets().startCluster(3);
        Client client =
            Client.open(ClientConfig.builder().endpoints(cluster.endpoints()).build())) {
      client.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello")).join();
    }
  }

  @Nested
  @EmbeddedEtcd
  class RegistryTest {
    @Test
    void aServiceIsFound(Client client) {
      client.kv().put(copyFromUtf8("services/a"), copyFromUtf8("10.0.0.1")).join();
      assertEquals(1, client.kv().get(copyFromUtf8("services/a")).join().count());
    }
  }

  @Test
  @EmbeddedEtcd
  void aServiceThatIsSilentIsForgotten(Client client, MovableClock clock) {
    long lease = client.lease().grant(3_600).join().id();
    PutRequest service = PutRequest.of(copyFromUtf8("services/a"), copyFromUtf8("10.0.0.1"));
    client.kv().put(service.withLease(lease)).join();
    clock.advance(Duration.ofHours(1));
    assertEquals(0, client.kv().get(copyFromUtf8("services/a")).join().count());
  }

  @Test
  @EmbeddedEtcd(members = 3)
  void theRegistryOutlivesTheLeader(Client client, EtcdCluster cluster) throws Exception {
    int leader = cluster.leader();
    cluster.stop(leader);
    client.kv().put(copyFromUtf8("services/b"), copyFromUtf8("10.0.0.2")).join();
    cluster.restart(leader);
    assertEquals(1, client.kv().get(copyFromUtf8("services/b")).join().count());
  }

  @Test
  void aProgram() throws Exception {
    try (EtcdServer server = EtcdServer.builder().start();
        Client client = Client.open(server.endpoint())) {
      client.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello")).join();
    }
  }

  @Test
  void onDisk(@TempDir Path folder) throws Exception {
    int port = FreePorts.next();
    EtcdServer server =
        EtcdServer.builder()
            .dataDir(folder)
            .clientPort(port)
            .settings(config -> config.limits(limits -> limits.quotaBackendBytes(1 << 30)))
            .start();
    server.close();
    assertTrue(Files.exists(folder.resolve("member/snap/db")));
  }

  @Test
  void bySettingsAlone(@TempDir Path folder) throws Exception {
    String url = "http://127.0.0.1:" + FreePorts.next();
    ServerConfig config =
        ServerConfig.builder()
            .identity(identity -> identity.advertiseClientUrls(List.of(URI.create(url))))
            .clients(clients -> clients.url(url))
            .peers(peers -> peers.url("http://127.0.0.1:0"))
            .storage(storage -> storage.dataDir(folder))
            .build();
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(30, TimeUnit.SECONDS);
    }
  }
}
