package dev.etcdj.server.embed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.testkit.FreePorts;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a member does not join a cluster whose log it may not understand (CLUS-15). Method: a
/// peer port that answers as a later release would, since there is none to run.
class NewerClusterTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "3.8.0 | its version is 3.8, this member's is 3.7",
        "not_decided | no member tells its version"
      })
  void isNotJoined(String version, String reason, @TempDir Path folder) throws Exception {
    HttpServer peer = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    int port = FreePorts.next();
    String own = "http://localhost:" + port;
    String other = "http://127.0.0.1:" + peer.getAddress().getPort();
    answer(
        peer,
        "/members",
        "[{\"id\":1,\"peerURLs\":[\"%s\"]},{\"id\":2,\"peerURLs\":[\"%s\"]}]"
            .formatted(other, own));
    answer(peer, "/version", "{\"etcdcluster\":\"%s\"}".formatted(version));
    peer.start();
    try {
      ServerConfig config =
          UnlistedMembers.config(
              folder,
              port,
              cluster ->
                  cluster
                      .state(ClusterConfig.State.EXISTING)
                      .initialMembers("later=%s,m%d=%s".formatted(other, port, own)));
      assertEquals(
          "incompatible with current running cluster: " + reason,
          assertThrows(StartException.class, () -> EtcdServer.start(config)).getMessage());
    } finally {
      peer.stop(0);
    }
  }

  private static void answer(HttpServer peer, String path, String json) {
    peer.createContext(
        path,
        exchange -> {
          exchange.getResponseHeaders().add("X-Etcd-Cluster-ID", "c1");
          exchange.sendResponseHeaders(200, json.length());
          exchange.getResponseBody().write(json.getBytes(StandardCharsets.US_ASCII));
          exchange.close();
        });
  }
}
