package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Guarantee: a cluster without sockets elects, replicates, sends snapshots and serves the Java
/// client, and the process has no more sockets than before.
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class WithoutSocketsTest {
  private static Set<String> sockets() throws IOException {
    Set<String> found = new HashSet<>();
    for (File descriptor : new File("/proc/self/fd").listFiles()) {
      try {
        found.add(Files.readSymbolicLink(descriptor.toPath()).toString());
      } catch (NoSuchFileException closed) {
        // It was closed after the listing.
      }
    }
    found.removeIf(target -> !target.startsWith("socket:"));
    return found;
  }

  @Test
  void threeMembersOutliveTheirLeader() throws Exception {
    // The JDK keeps one socket for itself from its first channel on.
    java.nio.channels.SocketChannel.open().close();
    Set<String> before = sockets();
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    try (EtcdCluster cluster =
            EtcdServer.builder()
                .withoutSockets()
                .settings(
                    all ->
                        all.storage(storage -> storage.snapshotCount(10).snapshotCatchupEntries(2)))
                .startCluster(3);
        Client client = Client.open(ClientConfig.to(cluster.endpoints()).withCallTimeout(null))) {
      int leader = cluster.leader();
      cluster.stop(leader);
      client.blocking().kv().get(copyFromUtf8("large"));
      client.blocking().kv().put(copyFromUtf8("large"), large);
      for (int i = 0; i < 30; i++) {
        client.blocking().kv().put(copyFromUtf8("small"), copyFromUtf8("v"));
      }
      cluster.restart(leader);
      try (Client returned = Client.open(cluster.member(leader).endpoint())) {
        assertEquals(
            large, returned.blocking().kv().get(copyFromUtf8("large")).kvs().getFirst().value());
      }
      Set<String> added = sockets();
      added.removeAll(before);
      assertEquals(Set.of(), added);
    }
  }
}
