package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.server.cluster.version.VersionMonitor;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryImport;
import dev.etcdj.server.integration.TestMember;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.peer.Dialer;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.peer.PeerTimeouts;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a downgrade ends by itself when all members run its version, and no sooner
/// (RAFT-165). Until then, a member that stops converts its store for etcd.
///
/// Method: only a leader of the older version can end it, so a real member gets a second monitor
/// that takes itself for one. Its learner does nothing but tell a version.
class DowngradeEndTest {
  private final AtomicInteger asked = new AtomicInteger();
  private volatile String learnersVersion = "3.7.1";

  @Test
  void theLastMemberToGoDownEndsIt(@TempDir Path folder) throws Exception {
    HttpServer learner = startLearner();
    EventLoops loops = new EventLoops("older-leader", 1);
    try (RunningMember member = start(settings(folder).build())) {
      MemberCore core = member.parts().core;
      member.ready().get(20, TimeUnit.SECONDS);
      TestMember.await(() -> "3.7.0".equals(core.machine().membership().clusterVersion()));
      beginDowngrade(member, learner);

      olderMonitor(core, loops).start(core.machine().timers(), TimeUnit.MILLISECONDS.toNanos(20));
      TestMember.await(
          () -> asked.get() > 10 || core.machine().state().downgrade().target() == null);
      assertEquals("3.6.0", core.machine().state().downgrade().target());

      learnersVersion = "3.6.4";
      TestMember.await(() -> core.machine().state().downgrade().target() == null);
    } finally {
      loops.close();
      learner.stop(0);
    }
  }

  @Test
  void aStopConvertsTheStoreButAFailedStartDoesNot(@TempDir Path folder) throws Exception {
    ServerConfig.Builder settings = settings(folder);
    HttpServer learner = startLearner();
    try (RunningMember member = start(settings.build())) {
      member.ready().get(20, TimeUnit.SECONDS);
      MemberCore core = member.parts().core;
      TestMember.await(() -> "3.7.0".equals(core.machine().membership().clusterVersion()));
      beginDowngrade(member, learner);
    } finally {
      learner.stop(0);
    }
    Path store = new DataDir(folder).db();
    assertTrue(BboltReader.isBbolt(store));

    // The peer port is taken after the first checks, so the start fails with its store open.
    ServerConfig config = settings.build();
    try (ServerSocket taken = new ServerSocket()) {
      RunningMember.StorageOpener opener =
          (given, options, logBytes, cluster) -> {
            int port = config.peers().urls().getFirst().getPort();
            assertDoesNotThrow(() -> taken.bind(new InetSocketAddress("127.0.0.1", port)));
            return DirectoryImport.open(given, options, logBytes, cluster);
          };
      assertThrows(
          StartException.class,
          () -> RunningMember.start(config, RunningMember.SYSTEM_CLOCK, opener));
    }
    assertFalse(BboltReader.isBbolt(store));
  }

  private static RunningMember start(ServerConfig config) throws StartException {
    return RunningMember.start(config, RunningMember.SYSTEM_CLOCK, DirectoryImport::open);
  }

  private HttpServer startLearner() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/version",
        exchange -> {
          try (exchange) {
            byte[] body =
                "{\"etcdserver\":\"%s\"}"
                    .formatted(learnersVersion)
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
          asked.incrementAndGet();
        });
    server.start();
    return server;
  }

  private static ServerConfig.Builder settings(Path folder) throws Exception {
    List<URI> any = List.of(URI.create("http://127.0.0.1:0"));
    List<URI> own = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    return ServerConfig.builder()
        .identity(identity -> identity.name("m").advertiseClientUrls(any).advertisePeerUrls(own))
        .cluster(cluster -> cluster.initialMembers(new LinkedHashMap<>(Map.of("m", own))))
        .storage(storage -> storage.dataDir(folder))
        .clients(clients -> clients.urls(any))
        .peers(peers -> peers.urls(own));
  }

  private static void beginDowngrade(RunningMember member, HttpServer learner) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(member.clientAddresses().getFirst()).usePlaintext().build();
    try {
      var _ =
          ClusterGrpc.newBlockingStub(channel)
              .memberAdd(
                  MemberAddRequest.newBuilder()
                      .setIsLearner(true)
                      .addPeerURLs("http://127.0.0.1:" + learner.getAddress().getPort())
                      .build());
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .downgrade(
                  DowngradeRequest.newBuilder()
                      .setAction(DowngradeRequest.DowngradeAction.ENABLE)
                      .setVersion("3.6")
                      .build());
    } finally {
      channel.shutdownNow();
    }
  }

  private static VersionMonitor olderMonitor(MemberCore core, EventLoops loops) throws Exception {
    Tls none = new Tls(Tls.Kind.PEER, TlsConfig.NONE, InstantSource.system());
    PeerTimeouts timeouts = PeerTimeouts.of(ServerConfig.builder().build().timing());
    return new VersionMonitor(
        core.machine().membership(),
        core.raft(),
        core.machine().proposer(),
        new PeerClient(new Dialer(loops, none, timeouts, null)),
        core.machine().state().downgrade(),
        "3.6.4");
  }
}
