package dev.etcdj.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.FaultyServer;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.maintenance.SnapshotReader;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: calls reach a server over TCP and Unix domain sockets, also in one list. They obey
/// the message limits, apply backpressure, and end at their deadline whatever listens at an
/// endpoint. Method: gRPC's own server on real sockets, and sockets that do not speak gRPC.
@Timeout(60)
class TransportTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString LARGE = ByteString.copyFrom(new byte[9_000_000]);

  @TempDir Path folder;

  private static Client client(String... endpoints) {
    return Client.open(
        ClientConfig.to(endpoints).withLimits(new MessageLimits(20_000_000, 20_000_000)));
  }

  /// Gives back under `k` what was put last.
  private static final class Memory extends KVGrpc.KVImplBase {
    private volatile ByteString value = ByteString.EMPTY;

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> to) {
      value = request.getValue();
      to.onNext(PutResponse.getDefaultInstance());
      to.onCompleted();
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> to) {
      to.onNext(RangeResponse.newBuilder().addKvs(KeyValue.newBuilder().setValue(value)).build());
      to.onCompleted();
    }
  }

  @Test
  void carriesMessagesLargerThanAnyWindow() throws Exception {
    try (FaultyServer server = server(new Memory());
        Client client = client(server.endpoint())) {
      client.kv().put(KEY, LARGE).get();
      assertEquals(LARGE, client.kv().get(KEY).get().kvs().getFirst().value());
    }
  }

  private static FaultyServer server(io.grpc.BindableService service) {
    return FaultyServer.start(0, 20_000_000, service);
  }

  @Test
  void socketFileMayHaveAnyName() throws Exception {
    Path file = folder.resolve("_a._tcp.b,c d+%");
    try (FaultyServer server = FaultyServer.start(file, new Memory());
        Client client = client("unix://" + file)) {
      client.kv().put(KEY, KEY).get();
      assertEquals(KEY, client.kv().get(KEY).get().kvs().getFirst().value());
    }
  }

  @Test
  void mixedListUsesWhicheverEndpointIsUp() throws Exception {
    Path file = folder.resolve("socket");
    Memory overTcp = new Memory();
    Memory overFile = new Memory();
    try (FaultyServer tcp = server(overTcp);
        Client client = client("unix://" + file, tcp.endpoint())) {
      client.kv().put(KEY, KEY).get();
      assertEquals(KEY, overTcp.value);
      tcp.close();

      CompletableFuture<GetResponse> waiting = client.kv().get(KEY);
      overFile.value = ByteString.copyFromUtf8("from the file");
      try (FaultyServer unix = FaultyServer.start(file, overFile)) {
        assertEquals(overFile.value, waiting.get().kvs().getFirst().value());
      }
    }
  }

  @Test
  void callThatWaitsForAMixedListEndsAtItsDeadlineOrWithTheClient() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      ClientConfig config =
          ClientConfig.to(
              "unix://" + folder.resolve("missing"), "127.0.0.1:" + silent.getLocalPort());
      try (Client client = Client.open(config.withCallTimeout(Duration.ofMillis(100)))) {
        EtcdException error = failure(client.kv().put(KEY, KEY));
        assertEquals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text(), error.text());
        assertFalse(error instanceof UnknownOutcomeException, "the write was never sent");
      }
      CompletableFuture<GetResponse> waiting;
      try (Client client = Client.open(config.withCallTimeout(null))) {
        waiting = client.kv().get(KEY);
      }
      assertEquals(RpcError.Code.UNAVAILABLE, failure(waiting).code());
    }
  }

  @Test
  void zeroDurationsAreAccepted() throws Exception {
    try (FaultyServer server = server(new Memory());
        Client client =
            Client.open(
                ClientConfig.to(server.endpoint())
                    .withConnectTimeout(Duration.ZERO)
                    .withPings(new Pings(Duration.ZERO, Duration.ZERO)))) {
      client.kv().put(KEY, KEY).get();
      assertEquals(KEY, client.kv().get(KEY).get().kvs().getFirst().value());
    }
  }

  @Test
  void refusesAnAnswerAboveTheLimit() throws Exception {
    try (FaultyServer server = server(new Memory());
        Client small =
            Client.open(
                ClientConfig.to(server.endpoint())
                    .withLimits(new MessageLimits(20_000_000, 1_000)))) {
      small.kv().put(KEY, LARGE).get();
      EtcdException error = failure(small.kv().get(KEY));
      assertEquals(RpcError.Code.RESOURCE_EXHAUSTED, error.code());
      small.kv().put(KEY, KEY).get();
      assertEquals(KEY, small.kv().get(KEY).get().kvs().getFirst().value());
    }
  }

  /// Sends pieces as long as there is room for them.
  private static final class Endless extends MaintenanceGrpc.MaintenanceImplBase {
    final AtomicInteger sent = new AtomicInteger();
    final CountDownLatch cancelled = new CountDownLatch(1);

    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> to) {
      ServerCallStreamObserver<SnapshotResponse> call =
          (ServerCallStreamObserver<SnapshotResponse>) to;
      call.setOnCancelHandler(cancelled::countDown);
      SnapshotResponse piece =
          SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(new byte[32 << 10])).build();
      call.setOnReadyHandler(
          () -> {
            while (call.isReady()) {
              sent.incrementAndGet();
              call.onNext(piece);
            }
          });
    }
  }

  @Test
  void holdsTheServerBackWhileNobodyReadsAndTellsWhenNobodyWill() throws Exception {
    Endless endless = new Endless();
    try (FaultyServer server = server(endless);
        Client client = client(server.endpoint())) {
      SnapshotReader reader = client.maintenance().snapshot();
      assertTrue(reader.next().get().isPresent());
      int before;
      do {
        before = endless.sent.get();
        Thread.sleep(300);
      } while (before < endless.sent.get());
      assertTrue(before < 100, before + " pieces of 32 KiB wait");
      for (int i = 0; i < 200; i++) {
        assertTrue(reader.next().get().isPresent());
      }
      reader.close();
      assertTrue(endless.cancelled.await(20, TimeUnit.SECONDS));
    }
  }

  /// One that drains finishes its long calls, which may take hours; others go elsewhere meanwhile.
  @Test
  void newCallsDoNotWaitForTheLastOnesOfAServerThatDrains() throws Exception {
    List<Endless> streams = List.of(new Endless(), new Endless());
    List<Memory> memories = List.of(new Memory(), new Memory());
    try (FaultyServer first = FaultyServer.start(0, streams.get(0), memories.get(0));
        FaultyServer second = FaultyServer.start(0, streams.get(1), memories.get(1));
        Client client = client(first.endpoint(), second.endpoint())) {
      SnapshotReader reader = client.maintenance().snapshot();
      assertTrue(reader.next().get().isPresent());
      int drained = streams.get(0).sent.get() > 0 ? 0 : 1;
      List.of(first, second).get(drained).drain();
      while (!memories.get(1 - drained).value.equals(KEY)) {
        client.kv().put(KEY, KEY).get(10, TimeUnit.SECONDS);
      }
      for (int i = 0; i < 200; i++) {
        assertTrue(reader.next().get().isPresent());
      }
      reader.close();
      assertTrue(streams.get(drained).cancelled.await(20, TimeUnit.SECONDS));
    }
  }

  /// Something accepts, and says `greeting` or nothing.
  private static void assertEndsInTime(String greeting) throws Exception {
    try (ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      List<Socket> accepted = new ArrayList<>();
      Thread server =
          Thread.ofPlatform()
              .daemon()
              .start(
                  () -> {
                    try {
                      while (true) {
                        Socket socket = listening.accept();
                        accepted.add(socket);
                        socket
                            .getOutputStream()
                            .write(greeting.getBytes(StandardCharsets.US_ASCII));
                      }
                    } catch (IOException e) {
                      // The test is over.
                    }
                  });
      ClientConfig config =
          ClientConfig.to("127.0.0.1:" + listening.getLocalPort())
              .withCallTimeout(Duration.ofMillis(300));
      try (Client client = Client.open(config)) {
        assertEquals(
            RpcError.CONTEXT_DEADLINE_EXCEEDED.text(), failure(client.kv().get(KEY)).text());
      }
      listening.close();
      server.join();
      for (Socket socket : accepted) {
        socket.close();
      }
    }
  }

  @Test
  void endsInTimeWhenNothingIsSaid() throws Exception {
    assertEndsInTime("");
  }

  @Test
  void endsInTimeWhenSomethingElseIsSpoken() throws Exception {
    assertEndsInTime("HTTP/1.1 400 Bad Request\r\n\r\n");
  }

  private static EtcdException failure(CompletableFuture<?> future) {
    ExecutionException error = assertThrows(ExecutionException.class, future::get);
    return assertInstanceOf(EtcdException.class, error.getCause());
  }
}
