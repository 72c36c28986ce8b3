package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.server.embed.EtcdServer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Guarantee: a client whose endpoints lead to two clusters uses one of them, also where it needs a
/// login to learn anything else. Method: an embedded member runs beside the one under test.
class TwoClustersTest extends ServerUnderTest {
  private static final ByteString KEY = copyFromUtf8("k");

  private static void enableAuth(Client of) throws Exception {
    of.auth().addUser("root", "secret").get();
    of.auth().grantRole("root", "root").get();
    of.auth().enable().get();
  }

  @Test
  void allWritesGoToOneCluster() throws Exception {
    try (EtcdServer other =
            EtcdServer.builder().settings(all -> all.auth(auth -> auth.bcryptCost(4))).start();
        Client direct = Client.open(other.endpoint())) {
      enableAuth(client);
      enableAuth(direct);
      try (Client both =
          Client.open(
              config
                  .withEndpoints(List.of(endpoint, other.endpoint()))
                  .withUser("root", "secret"))) {
        Set<Long> clusters = new HashSet<>();
        for (int i = 0; i < 30; i++) {
          clusters.add(both.blocking().kv().put(KEY, KEY).header().clusterId());
        }
        assertEquals(1, clusters.size());
      }
    }
  }
}
