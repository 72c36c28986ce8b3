package dev.etcdj.server.embed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees what an embedding program relies on, with the real clock and disk.
class EtcdServerTest {
  private static final URI ANY_PORT = URI.create("http://127.0.0.1:0");
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path folder;

  private ServerConfig config(URI clients) throws Exception {
    return settings(clients).build();
  }

  private ServerConfig.Builder settings(URI clients) {
    return ServerConfig.builder()
        .identity(
            identity ->
                identity.advertiseClientUrls(List.of(clients)).advertisePeerUrls(List.of(ANY_PORT)))
        .storage(storage -> storage.dataDir(folder))
        .clients(listen -> listen.urls(List.of(clients)))
        .peers(listen -> listen.urls(List.of(ANY_PORT)));
  }

  @Test
  void aMemberServesUntilClosedAndComesBackWithItsData() throws Exception {
    EtcdServer first = EtcdServer.start(config(ANY_PORT));
    try (first) {
      first.ready().get(20, TimeUnit.SECONDS);
      InetSocketAddress address = first.clientAddresses().getFirst();
      assertTrue(address.getPort() > 0);
      ManagedChannel channel = NettyChannelBuilder.forAddress(address).usePlaintext().build();
      var header =
          KVGrpc.newBlockingStub(channel)
              .put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build())
              .getHeader();
      assertEquals(first.memberId(), header.getMemberId());
      assertEquals(first.clusterId(), header.getClusterId());
      channel.shutdownNow();
    }
    assertFalse(first.failure().isDone());
    try (EtcdServer again = EtcdServer.start(config(ANY_PORT))) {
      again.ready().get(20, TimeUnit.SECONDS);
      assertEquals(first.memberId(), again.memberId());
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(again.clientAddresses().getFirst()).usePlaintext().build();
      assertEquals(
          1,
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(KEY).build())
              .getCount());
      channel.shutdownNow();
    }
  }

  @Test
  void aTakenAddressIsRefusedAtOnceAndLeavesNothingRunning() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      URI url = URI.create("http://127.0.0.1:" + taken.getLocalPort());
      StartException refused =
          assertThrows(StartException.class, () -> EtcdServer.start(config(url)));
      assertEquals(
          "listen tcp 127.0.0.1:%d: bind: address already in use".formatted(url.getPort()),
          refused.getMessage());
    }
    assertFalse(Files.exists(folder.resolve("member")));
    EtcdServer.start(config(ANY_PORT)).close();
  }

  @Test
  void onePortForClientsAndMetricsIsRefusedBeforeAnythingIsStored() throws Exception {
    URI url = URI.create("http://127.0.0.1:" + FreePorts.next());
    ServerConfig config = settings(url).http(http -> http.metricsUrls(List.of(url))).build();
    StartException refused = assertThrows(StartException.class, () -> EtcdServer.start(config));
    assertEquals(
        "listen tcp 127.0.0.1:%d: bind: address already in use".formatted(url.getPort()),
        refused.getMessage());
    assertFalse(Files.exists(folder.resolve("member")));
  }

  @Test
  void closingBeforeItServesEndsTheWait() throws Exception {
    EtcdServer server = TestServers.start(config(ANY_PORT), () -> 0, MemberStorage::open);
    CompletableFuture<Void> ready = server.ready();
    assertThrows(TimeoutException.class, () -> ready.get(50, TimeUnit.MILLISECONDS));
    assertEquals(List.of(), server.clientAddresses());
    server.close();
    assertThrows(ExecutionException.class, () -> ready.get(1, TimeUnit.SECONDS));
  }

  @Test
  void aFailureIsTold() throws Exception {
    CompletableFuture<MemberStorage> opened = new CompletableFuture<>();
    try (EtcdServer server =
        TestServers.start(
            config(ANY_PORT),
            System::nanoTime,
            (config, backend, logBytes, cluster) -> {
              MemberStorage storage = MemberStorage.open(config, backend, logBytes, cluster);
              opened.complete(storage);
              return storage;
            })) {
      server.ready().get(20, TimeUnit.SECONDS);
      // The log is closed under the member: the next write to it fails.
      opened.join().log().wal().close();
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      var _ =
          KVGrpc.newFutureStub(channel)
              .put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build());
      Throwable cause = server.failure().get(20, TimeUnit.SECONDS);
      assertTrue(
          cause instanceof StorageException || cause instanceof RuntimeException, "" + cause);
      channel.shutdownNow();
    } catch (CompletionException e) {
      throw new AssertionError(e);
    }
  }
}
