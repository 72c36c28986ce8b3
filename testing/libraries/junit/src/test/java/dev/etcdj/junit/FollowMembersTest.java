package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a client that follows the member list outlives its only configured member.
@Timeout(120)
class FollowMembersTest {
  private static final ByteString KEY = copyFromUtf8("k");

  @Test
  void theClientFindsTheOtherMembers() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().startCluster(3)) {
      int follower = (cluster.leader() + 1) % 3;
      ClientConfig config =
          ClientConfig.builder()
              .endpoints(cluster.endpoints().get(follower))
              .followMembers(Duration.ofMillis(100))
              .build();
      try (Client client = Client.open(config)) {
        Set<Long> responders = new HashSet<>();
        while (responders.size() < 3) {
          responders.add(client.blocking().kv().get(KEY).header().memberId());
        }
        cluster.stop(follower);
        assertEquals(0, client.blocking().kv().get(KEY).count());
      }
    }
  }
}
