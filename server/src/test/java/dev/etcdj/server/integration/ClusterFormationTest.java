package dev.etcdj.server.integration;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a cluster forms where etcd's does, also if a TCP probe of one member decides when the
/// next is started, or if a new member cannot be dialed. Method: real members on the loopback
/// interface. Source: CLUS-14, and etcd's `embed/serve.go`.
class ClusterFormationTest {
  @TempDir Path folder;

  private static URI freeUrl() throws IOException {
    return URI.create("http://127.0.0.1:" + FreePorts.next());
  }

  private static void fast(ServerConfig.Builder config) {
    config.timing(timing -> timing.heartbeatMillis(20).electionMillis(200));
  }

  private static Socket get(URI url, String path) throws IOException {
    Socket socket = new Socket(url.getHost(), url.getPort());
    socket.setSoTimeout(20_000);
    socket
        .getOutputStream()
        .write("GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n".formatted(path).getBytes(US_ASCII));
    return socket;
  }

  private static String statusLine(Socket socket) throws IOException {
    try (socket) {
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))
          .readLine();
    }
  }

  @Test
  void connectionsWaitForTheQuorumAndAreThenServed() throws Exception {
    URI grpc = freeUrl();
    URI http = freeUrl();
    URI probes = freeUrl();
    try (DiskCluster cluster = new DiskCluster(folder, 2)) {
      cluster.begin(
          0,
          config ->
              fast(
                  config
                      .clients(clients -> clients.urls(List.of(grpc)))
                      .http(ports -> ports.urls(List.of(http)).metricsUrls(List.of(probes)))));
      new Socket(grpc.getHost(), grpc.getPort()).close();
      try (Socket early = get(http, "/version")) {
        assertEquals("HTTP/1.1 200 OK", statusLine(get(probes, "/livez")));
        assertTrue(statusLine(get(probes, "/health")).contains("503"));
        assertEquals(0, early.getInputStream().available());
        assertFalse(cluster.server(0).ready().isDone());

        cluster.begin(1, ClusterFormationTest::fast);
        assertEquals("HTTP/1.1 200 OK", statusLine(early));
      }
      cluster.awaitReady();
      assertEquals("HTTP/1.1 200 OK", statusLine(get(probes, "/readyz")));
    }
  }

  /// Discovery and a join wait for other members while the storage is opened.
  @Test
  void onlyAnEmptyMemberBindsBeforeItOpensItsStorage() throws Exception {
    URI url = freeUrl();
    ServerConfig config = member("m0", url, freeUrl()).build();
    assertTrue(isBoundWhileOpening(config, url));
    assertThrows(ConnectException.class, () -> new Socket(url.getHost(), url.getPort()).close());
    RunningMember.start(config, System::nanoTime, MemberStorage::open).close();
    assertFalse(isBoundWhileOpening(config, url));
  }

  private static boolean isBoundWhileOpening(ServerConfig config, URI url) {
    RunningMember.StorageOpener probing =
        (_, _, _, _) -> {
          try (Socket _ = new Socket(url.getHost(), url.getPort())) {
            throw new StartException("bound");
          } catch (IOException refused) {
            throw new StartException("refused", refused);
          }
        };
    var failure =
        assertThrows(
            StartException.class, () -> RunningMember.start(config, System::nanoTime, probing));
    return "bound".equals(failure.getMessage());
  }

  @Test
  void aNewMemberServesAlthoughNobodyCanDialIt() throws Exception {
    URI closed = freeUrl();
    try (DiskCluster cluster = new DiskCluster(folder, 1)) {
      cluster.start(ClusterFormationTest::fast);
      ManagedChannel channel = cluster.channel(0);
      try {
        var add = MemberAddRequest.newBuilder().addPeerURLs(closed.toString()).setIsLearner(true);
        var _ = ClusterGrpc.newBlockingStub(channel).memberAdd(add.build());
      } finally {
        channel.shutdownNow();
      }
      SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
      peers.put("m0", List.of(cluster.peerUrl(0)));
      peers.put("m1", List.of(closed));
      ServerConfig config =
          member("m1", freeUrl(), freeUrl())
              .identity(identity -> identity.advertisePeerUrls(List.of(closed)))
              .cluster(all -> all.initialMembers(peers).state(ClusterConfig.State.EXISTING))
              .build();
      try (EtcdServer joined = EtcdServer.start(config)) {
        joined.ready().get(20, TimeUnit.SECONDS);
        assertEquals(cluster.server(0).clusterId(), joined.clusterId());
      }
    }
  }

  private ServerConfig.Builder member(String name, URI clientUrl, URI peerUrl) {
    return ServerConfig.builder()
        .identity(identity -> identity.name(name).advertiseClientUrls(List.of(clientUrl)))
        .storage(storage -> storage.dataDir(folder.resolve(name)))
        .clients(clients -> clients.urls(List.of(clientUrl)))
        .peers(listen -> listen.urls(List.of(peerUrl)));
  }
}
