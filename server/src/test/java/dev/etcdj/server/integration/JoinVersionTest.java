package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a member joins only a cluster whose log it understands (CLUS-15), and is not put off
/// by a lost connection. Method: a peer port that responds as other releases do.
class JoinVersionTest {
  private static final String TOO_OLD =
      ", and this member needs 3.6 or later; remove this member (etcdctl member remove 2), upgrade"
          + " the cluster to 3.6 one minor version at a time, and add the member again";

  private final HttpServer peer = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
  private final int port = FreePorts.next();
  private final String own = "http://localhost:" + port;
  private final String other = "http://127.0.0.1:" + peer.getAddress().getPort();
  private @TempDir Path folder;

  JoinVersionTest() throws IOException {}

  @AfterEach
  void stopPeer() {
    peer.stop(0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "3.8.0 | 3.8.0 | its version is 3.8, this member's is 3.7",
        "3.7.1 | not_decided | no member tells its version",
        "3.4.23 | 3.4.0 | member 1 runs etcd 3.4" + TOO_OLD,
        "3.5.21 | 3.0.0 | member 1 runs etcd 3.5" + TOO_OLD,
        "3.6.4 | 3.5.0 | its version is 3.5" + TOO_OLD
      })
  void isNotJoined(String server, String cluster, String reason) throws Exception {
    ServerConfig config = startPeer(server, cluster, 0);
    assertEquals(
        "incompatible with current running cluster: " + reason,
        assertThrows(StartException.class, () -> EtcdServer.start(config).close()).getMessage());
    assertFalse(Files.exists(DataDir.of(config.storage()).wal()));
  }

  /// A new cluster of any release has version 3.0 until its leader has reached all members.
  @ParameterizedTest
  @CsvSource({"3.6.4, 3.6.0, 0", "3.7.1, 3.0.0, 0", "3.7.1, 3.7.0, 1"})
  void isJoined(String server, String cluster, int lostRequests) throws Exception {
    try (EtcdServer joined = EtcdServer.start(startPeer(server, cluster, lostRequests))) {
      assertEquals(2, joined.memberId());
    }
  }

  /// Returns the settings of the member that joins it.
  private ServerConfig startPeer(String server, String cluster, int lostRequests) throws Exception {
    respond(
        "/members",
        "[{\"id\":1,\"peerURLs\":[\"%s\"]},{\"id\":2,\"peerURLs\":[\"%s\"]}]".formatted(other, own),
        lostRequests);
    // A request on a kept connection is sent twice anyway.
    respond(
        "/version",
        "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\"}".formatted(server, cluster),
        2 * lostRequests);
    peer.start();
    return UnlistedMembers.config(
        folder,
        port,
        settings ->
            settings
                .state(ClusterConfig.State.EXISTING)
                .initialMembers("other=%s,m%d=%s".formatted(other, port, own)));
  }

  /// @param lostRequests how many requests get a closed connection before one gets `json`
  private void respond(String path, String json, int lostRequests) {
    AtomicInteger requests = new AtomicInteger();
    peer.createContext(
        path,
        exchange -> {
          if (requests.incrementAndGet() > lostRequests) {
            exchange.getResponseHeaders().add("X-Etcd-Cluster-ID", "c1");
            exchange.sendResponseHeaders(200, json.length());
            exchange.getResponseBody().write(json.getBytes(StandardCharsets.US_ASCII));
          }
          exchange.close();
        });
  }
}
