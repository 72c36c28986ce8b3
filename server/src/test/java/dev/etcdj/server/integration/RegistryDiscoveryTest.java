package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.cluster.join.ClusterDiscovery;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees that the members of a new cluster find each other in a registry (CLUS-35, CLUS-36).
/// Method: a member serves as the registry.
@NullUnmarked
class RegistryDiscoveryTest {
  @TempDir Path folder;
  private DiskCluster registry;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    registry = new DiskCluster(folder, 1);
    registry.start(_ -> {});
    channel = registry.channel(0);
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    registry.close();
  }

  private void size(String text) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("/_etcd/registry/t/_config/size"))
                    .setValue(ByteString.copyFromUtf8(text))
                    .build());
  }

  private InitialCluster join(int member) throws Exception {
    String endpoint =
        "http://127.0.0.1:" + registry.server(0).clientAddresses().getFirst().getPort();
    ServerConfig config =
        ServerConfig.builder()
            .identity(
                identity ->
                    identity
                        .name("m" + member)
                        .advertisePeerUrls(List.of(URI.create("http://127.0.0.1:" + member))))
            .cluster(
                cluster ->
                    cluster.registry(r -> r.token("t").endpoints(List.of("127.0.0.1:1", endpoint))))
            .build();
    return ClusterDiscovery.find(config);
  }

  private String refusal(int member) {
    return assertThrows(StartException.class, () -> join(member)).getMessage();
  }

  @Test
  void membersThatFindEachOtherSoAreACluster() throws Exception {
    size("3");
    UnlistedMembers.formOneCluster(
        folder,
        List.of(FreePorts.next(), FreePorts.next(), FreePorts.next()),
        cluster ->
            cluster.registry(r -> r.token("t").endpoints(List.of(registry.server(0).endpoint()))));
  }

  @Test
  void membersWaitForEachOther() throws Exception {
    assertEquals("failed to join discovery cluster (discovery: size key not found)", refusal(1));
    size("0");
    assertEquals("failed to join discovery cluster (discovery: size key is bad)", refusal(1));
    size("2");
    CompletableFuture<InitialCluster> other =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return join(1);
              } catch (Exception e) {
                throw new IllegalStateException(e);
              }
            });
    InitialCluster one = join(2);
    assertEquals(other.join().members(), one.members());
    assertEquals(2, one.members().size());
    assertEquals(other.join().clusterId(), one.clusterId());
    assertEquals("failed to join discovery cluster (discovery: cluster is full)", refusal(3));
    assertEquals(one, join(2), "who has a place keeps it");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void anEndpointThatHangsIsPassedOver() throws Exception {
    size("1");
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      List<String> endpoints =
          List.of("127.0.0.1:" + silent.getLocalPort(), registry.server(0).endpoint());
      ServerConfig config =
          ServerConfig.builder()
              .cluster(
                  cluster ->
                      cluster.registry(
                          r -> r.token("t").endpoints(endpoints).requestNanos(200_000_000)))
              .build();
      assertEquals(1, ClusterDiscovery.find(config).members().size());
    }
  }

  /// CLUS-37, as testing/conformance/differences.md has it.
  @Test
  void aRegistryThatIsAwayIsAskedAgain() throws Exception {
    size("1");
    String endpoint = registry.server(0).endpoint();
    registry.end(0);
    ServerConfig config =
        ServerConfig.builder()
            .cluster(
                cluster ->
                    cluster.registry(
                        r -> r.token("t").endpoints(List.of(endpoint)).requestNanos(200_000_000)))
            .build();
    FutureTask<InitialCluster> joining = new FutureTask<>(() -> ClusterDiscovery.find(config));
    Thread.ofVirtual().start(joining);
    assertThrows(TimeoutException.class, () -> joining.get(1, TimeUnit.SECONDS));

    registry.begin(0, all -> all.clients(clients -> clients.urls(List.of(URI.create(endpoint)))));
    assertEquals(1, joining.get(60, TimeUnit.SECONDS).members().size());
  }
}
