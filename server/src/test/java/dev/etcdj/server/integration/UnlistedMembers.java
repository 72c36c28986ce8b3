package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Members that are given no list of the others.
public final class UnlistedMembers {
  private UnlistedMembers() {}

  /// Starts a member for each peer port, all at once, and writes through each.
  ///
  /// @param discovery how they find each other
  /// @throws AssertionError unless they have one history
  public static void formOneCluster(
      Path folder, List<Integer> peerPorts, Consumer<ClusterConfig.Builder> discovery)
      throws Exception {
    List<Future<EtcdServer>> starts = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int port : peerPorts) {
        starts.add(threads.submit(() -> EtcdServer.start(config(folder, port, discovery))));
      }
    }
    try {
      long revision = 1;
      for (Future<EtcdServer> start : starts) {
        start.get().ready().get(20, TimeUnit.SECONDS);
        ManagedChannel channel =
            NettyChannelBuilder.forAddress(start.get().clientAddresses().getFirst())
                .usePlaintext()
                .build();
        assertEquals(++revision, DiskCluster.put(channel, "k"));
        channel.shutdownNow();
      }
    } finally {
      starts.stream()
          .filter(start -> start.state() == Future.State.SUCCESS)
          .forEach(start -> start.resultNow().close());
    }
  }

  static ServerConfig config(Path folder, int peerPort, Consumer<ClusterConfig.Builder> cluster)
      throws ConfigException {
    List<URI> any = List.of(URI.create("http://127.0.0.1:0"));
    List<URI> own = List.of(URI.create("http://localhost:" + peerPort));
    return ServerConfig.builder()
        .identity(
            identity ->
                identity.name("m" + peerPort).advertiseClientUrls(any).advertisePeerUrls(own))
        .cluster(cluster)
        .storage(storage -> storage.dataDir(folder.resolve("m" + peerPort)))
        .clients(clients -> clients.urls(any))
        .peers(peers -> peers.urls(own))
        .build();
  }
}
