package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: however many clients send large requests at once, the bytes under way stay in bounds,
/// small requests are served meanwhile, and every large one arrives.
@Timeout(60)
class RequestFlowTest {
  private static final int LIMIT = 2 << 20;

  private final EventLoops loops = new EventLoops("test-flow", 2);
  private final Kv kv = new Kv();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private RequestMemory memory;
  private ClientPort port;

  private void open(int limit) throws IOException {
    memory = new RequestMemory(limit);
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(kv.bindService(), unreadWatch()), new Router(), List.of(), memory, true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 100, ConnectionCounts.NONE),
                1 << 20,
                GrpcConfig.DEFAULT));
    int number = ((InetSocketAddress) port.addresses().getFirst()).getPort();
    for (int i = 0; i < 4; i++) {
      channels.add(NettyChannelBuilder.forAddress("127.0.0.1", number).usePlaintext().build());
    }
  }

  /// Requests no message, like a watch whose client does not read its responses.
  private static ServerServiceDefinition unreadWatch() {
    return ServerServiceDefinition.builder(WatchGrpc.getServiceDescriptor())
        .addMethod(WatchGrpc.getWatchMethod(), (_, _) -> new ServerCall.Listener<>() {})
        .build();
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    port.close();
    loops.close();
  }

  private ListenableFuture<PutResponse> put(int channel, int bytes) {
    return KVGrpc.newFutureStub(channels.get(channel % channels.size()))
        .put(PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build());
  }

  private void awaitNothingHeld() throws InterruptedException {
    while (memory.bytes() > 0) {
      Thread.sleep(5);
    }
  }

  @Test
  void largeRequestsTakeTurns() throws Exception {
    open(5 * LIMIT);
    List<ListenableFuture<PutResponse>> answers = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      answers.add(put(i, 300_000));
    }
    put(0, 10).get();
    for (ListenableFuture<PutResponse> answer : answers) {
      assertNotNull(answer.get());
    }
    assertEquals(61, kv.served.get());
    assertTrue(kv.mostGranted.get() <= 5 * LIMIT / 2, () -> kv.mostGranted + " bytes let in");
    awaitNothingHeld();
  }

  @Test
  void whatComesUnaskedIsBoundedToo() throws Exception {
    open(LIMIT);
    kv.holding = true;
    List<ListenableFuture<PutResponse>> answers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      answers.add(put(i, 100_000));
    }
    int refused = 0;
    while (refused == 0) {
      refused = (int) answers.stream().filter(answer -> answer.isDone()).count();
      Thread.sleep(5);
    }
    // Those that came in the same turn as the refused ones go, too.
    while (memory.bytes() > LIMIT) {
      Thread.sleep(5);
    }
    kv.holding = false;
    put(0, 10).get();
    kv.answerAll();
    refused = 0;
    for (ListenableFuture<PutResponse> answer : answers) {
      try {
        answer.get(20, TimeUnit.SECONDS);
      } catch (ExecutionException failure) {
        assertEquals(
            Status.Code.RESOURCE_EXHAUSTED, Status.fromThrowable(failure.getCause()).getCode());
        refused++;
      }
    }
    assertTrue(refused > 0);
    awaitNothingHeld();
    put(1, 60_000).get();
  }

  /// Admission keeps a request that waits for as long as this service does.
  @Test
  void requestsThatWaitForAdmissionDoNotBlockTheirConnection() throws Exception {
    open(16 << 20);
    kv.holding = true;
    for (int i = 0; i < 1_200; i++) {
      var _ = put(0, 10_000);
    }
    while (kv.held.size() < 1_200) {
      Thread.sleep(5);
    }
    kv.holding = false;
    assertNotNull(put(0, 10_000).get());
    assertNotNull(put(0, 300_000).get());
  }

  /// The first windows of these requests add up to more than the connection's window.
  @Test
  void requestsThatWaitForMemoryDoNotBlockTheirConnection() throws Exception {
    open(64 << 20);
    RequestBudget.Request allMemory = memory.newRequest(this);
    assertTrue(allMemory.reserve(32 << 20, ByteString.EMPTY, () -> {}, () -> {}));
    List<ListenableFuture<PutResponse>> waiting = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      waiting.add(put(0, 70_000));
    }
    while (memory.bytes() < (32 << 20) + 200L * RequestBudget.WINDOW_BYTES) {
      Thread.sleep(5);
    }
    assertNotNull(put(0, 60_000).get());
    assertEquals(1, kv.served.get());

    allMemory.release();
    assertEquals(200, Futures.allAsList(waiting).get().size());
  }

  /// With 100,000 random bytes, a request is longer than its first window on the wire too.
  @ParameterizedTest
  @ValueSource(ints = {0, 100_000})
  void compressedRequestsWaitForTheMemoryOfTheirInflatedLength(int randomBytes) throws Exception {
    open(16 << 20);
    kv.holding = true;
    byte[] noise = new byte[randomBytes];
    new Random(1).nextBytes(noise);
    PutRequest request =
        PutRequest.newBuilder()
            .setValue(ByteString.copyFrom(Arrays.copyOf(noise, 1 << 20)))
            .build();
    List<ListenableFuture<PutResponse>> responses = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      responses.add(KVGrpc.newFutureStub(channels.getFirst()).withCompression("gzip").put(request));
    }
    while (!memory.isWanted() && kv.served.get() < 20) {
      Thread.sleep(5);
    }
    assertTrue(kv.served.get() <= 16, kv.served + " were inflated");
    kv.holding = false;
    kv.answerAll();
    assertEquals(20, Futures.allAsList(responses).get().size());
    awaitNothingHeld();
  }

  /// Waits for two sweeps. The memory must not become free while the request is still in the heap.
  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aUnaryRequestWhoseStreamNeverEndsCountsUntilItIsReset() throws Exception {
    open(LIMIT);
    // The client flushes a message without the end of its stream only in a streaming call.
    var method = KVGrpc.getPutMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build();
    var call = channels.getFirst().newCall(method, CallOptions.DEFAULT);
    CompletableFuture<Status> closed = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[900_000])).build());
    while (memory.admittedBytes() == 0) {
      Thread.sleep(5);
    }

    assertNotNull(put(1, 900_000).get());
    assertEquals(Status.Code.RESOURCE_EXHAUSTED, closed.get().getCode());
    assertEquals(1, kv.served.get());
    awaitNothingHeld();
  }

  @Test
  void aSecondMessageDoesNotFreeTheMemoryOfAUnaryRequest() throws Exception {
    open(LIMIT);
    byte[] request =
        PutRequest.newBuilder()
            .setValue(ByteString.copyFrom(new byte[10_000]))
            .build()
            .toByteArray();
    try (FrameClient client = new FrameClient(port)) {
      var headers = FrameClient.grpc("etcdserverpb.KV/Put");
      int shortSecond = client.open(headers, false);
      client.frames.message(shortSecond, request, false);
      client.frames.write(RawHttp2.DATA, 0, shortSecond, new byte[] {0, 0, 0, 0, 1});
      var _ = client.exchange(headers, new byte[5]);
      assertEquals(request.length, memory.bytes());

      int longSecond = client.open(headers, false);
      client.frames.message(longSecond, request, false);
      client.frames.write(RawHttp2.DATA, 0, longSecond, new byte[] {0, 0, 1, 0, 0});
      assertEquals(RawHttp2.ENHANCE_YOUR_CALM, client.await(longSecond).resetCode);
    }
    awaitNothingHeld();
  }

  @Test
  void aWideWindowLetsOnlyOneConnectionWindowPassTheMemory() throws Exception {
    open(64 << 20);
    assertNotNull(put(0, 100_000).get());
    awaitNothingHeld();
    RequestBudget.Request allMemory = memory.newRequest(this);
    assertTrue(allMemory.reserve(32 << 20, ByteString.EMPTY, () -> {}, () -> {}));
    List<ListenableFuture<PutResponse>> burst = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      burst.add(put(0, 1_000_000));
    }
    assertNotNull(put(0, 60_000).get());
    assertTrue(kv.served.get() <= 11, kv.served + " were served");
    assertTrue(memory.bytes() < 52 << 20, memory.bytes() + " bytes");
    allMemory.release();
    assertEquals(60, Futures.allAsList(burst).get().size());
    awaitNothingHeld();
  }

  private static byte[] prefix(int length) {
    return ByteBuffer.allocate(5).put((byte) 0).putInt(length).array();
  }

  @Test
  void aLongRequestWidensTheWindowsOfLaterOnesUntilOneHasToWait() throws Exception {
    open(64 << 20);
    try (FrameClient client = new FrameClient(port)) {
      var headers = FrameClient.grpc("etcdserverpb.KV/Put");
      var _ = client.exchange(headers, prefix(0));
      for (int expected : List.of(StreamWindows.WIDE_BYTES, RequestBudget.WINDOW_BYTES)) {
        client.frames.write(RawHttp2.DATA, 0, client.open(headers, false), prefix(100_000));
        client.frames.flush();
        assertEquals(
            expected, ByteBuffer.wrap(client.frames.await(RawHttp2.SETTINGS).payload()).getInt(2));
        var _ = memory.newRequest(this).reserve(32 << 20, ByteString.EMPTY, () -> {}, () -> {});
      }
    }
  }

  private static int acknowledgeWindow(FrameClient client) throws IOException {
    client.frames.flush();
    int bytes = ByteBuffer.wrap(client.frames.await(RawHttp2.SETTINGS).payload()).getInt(2);
    client.frames.write(RawHttp2.SETTINGS, RawHttp2.ACK, 0, new byte[0]);
    return bytes;
  }

  /// The pool counts no light messages, and has room for one wide connection.
  @Test
  void aConnectionCountsAsWideWhileItsStreamsHoldWhatTheWindowLetIn() throws Exception {
    open(48 << 20);
    try (FrameClient client = new FrameClient(port)) {
      var put = FrameClient.grpc("etcdserverpb.KV/Put");
      var _ = client.exchange(put, prefix(0));
      client.frames.write(RawHttp2.SETTINGS, RawHttp2.ACK, 0, new byte[0]);
      client.frames.write(RawHttp2.DATA, 0, client.open(put, false), prefix(100_000));
      assertEquals(StreamWindows.WIDE_BYTES, acknowledgeWindow(client));

      int watch = client.open(FrameClient.grpc("etcdserverpb.Watch/Watch"), false);
      for (int i = 0; i < 1_000; i++) {
        client.frames.message(watch, new byte[100], false);
      }
      assertEquals(RequestBudget.WINDOW_BYTES, acknowledgeWindow(client));
      var _ = client.exchange(put, prefix(0));
      assertFalse(memory.tryWiden());

      client.frames.write(RawHttp2.RST_STREAM, 0, watch, new byte[4]);
      client.frames.write(RawHttp2.DATA, 0, client.open(put, false), prefix(100_000));
      assertEquals(StreamWindows.WIDE_BYTES, acknowledgeWindow(client));
    }
    while (!memory.tryWiden()) {
      Thread.sleep(5);
    }
    assertFalse(memory.tryWiden());
  }

  /// The first stream has the memory, and its bytes are behind those of the second for two sweeps.
  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aStreamIsNotSilentWhileItsConnectionDeliversOtherRequests() throws Exception {
    open(LIMIT);
    try (FrameClient client = new FrameClient(port)) {
      var headers = FrameClient.grpc("etcdserverpb.KV/Put");
      int first = client.open(headers, false);
      int second = client.open(headers, false);
      client.frames.write(RawHttp2.DATA, 0, first, prefix(900_000));
      client.frames.write(RawHttp2.DATA, 0, second, prefix(800_000));
      for (int i = 0; i < 55; i++) {
        client.frames.write(RawHttp2.DATA, 0, second, new byte[100]);
        client.frames.flush();
        Thread.sleep(200);
      }
      assertEquals(900_000, memory.admittedBytes());
    }
  }

  /// Clients that are gone leave nothing behind.
  @Test
  void connectionsThatEndGiveBackWhatTheyHeld() throws Exception {
    open(LIMIT);
    kv.holding = true;
    for (int i = 0; i < 8; i++) {
      var _ = put(i, 300_000);
    }
    while (memory.bytes() < LIMIT / 4) {
      Thread.sleep(5);
    }
    channels.forEach(ManagedChannel::shutdownNow);
    awaitNothingHeld();
  }

  private final class Kv extends KVGrpc.KVImplBase {
    final AtomicLong served = new AtomicLong();
    final AtomicLong mostGranted = new AtomicLong();
    final Queue<StreamObserver<PutResponse>> held = new ConcurrentLinkedQueue<>();
    volatile boolean holding;

    /// Synchronized, so that `answerAll` cannot miss a request that is about to be held.
    @Override
    public synchronized void put(PutRequest request, StreamObserver<PutResponse> answer) {
      served.incrementAndGet();
      mostGranted.accumulateAndGet(memory.admittedBytes(), Math::max);
      if (holding) {
        held.add(answer);
      } else {
        answer(answer);
      }
    }

    synchronized void answerAll() {
      for (var next = held.poll(); next != null; next = held.poll()) {
        answer(next);
      }
    }

    private static void answer(StreamObserver<PutResponse> answer) {
      answer.onNext(PutResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }
}
