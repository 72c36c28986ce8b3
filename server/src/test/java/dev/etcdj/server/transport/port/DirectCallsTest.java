package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a unary call that takes the short way keeps every rule of HTTP/2 and gRPC, and ends
/// exactly once however its stream or connection ends.
///
/// Method: a real port, frames written and read one by one. Source: RFC 9113, RFC 7541.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectCallsTest {
  private static final String RANGE = "etcdserverpb.KV/Range";
  private static final int FIRST_WINDOW_BYTES = 65_535;

  /// Asks for an answer that never comes.
  private static final int NEVER = -1;

  private final EventLoops loops = new EventLoops("test-direct", 1);
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private ClientPort port;
  private RawHttp2 client;
  private int number;

  /// Answers with a value of as many bytes as the request's limit says.
  private ServerCall.Listener<RangeRequest> serve(
      ServerCall<RangeRequest, RangeResponse> call, Metadata headers) {
    events.add(call.getClass().getName().startsWith("io.grpc") ? "library" : "direct");
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(RangeRequest request) {
        if (request.getLimit() != NEVER) {
          call.sendHeaders(new Metadata());
          call.sendMessage(answer((int) request.getLimit()));
          call.close(Status.OK, new Metadata());
        }
      }

      @Override
      public void onComplete() {
        events.add("complete");
      }

      @Override
      public void onCancel() {
        events.add("cancel");
      }
    };
  }

  private static RangeResponse answer(int bytes) {
    byte[] value = new byte[bytes];
    new Random(bytes).nextBytes(value);
    RangeResponse.Builder answer = RangeResponse.newBuilder();
    answer.addKvsBuilder().setValue(ByteString.copyFrom(value));
    return answer.build();
  }

  private static RangeRequest request(int bytes) {
    return RangeRequest.newBuilder().setLimit(bytes).build();
  }

  @BeforeEach
  void open() throws IOException {
    open(true);
  }

  private void open(boolean fastPath) throws IOException {
    ServerServiceDefinition kv =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(KVGrpc.getRangeMethod(), this::serve)
            .build();
    port = open(loops, kv, fastPath);
    number = ((InetSocketAddress) port.addresses().getFirst()).getPort();
    client = new RawHttp2(number);
  }

  static ClientPort open(EventLoops loops, ServerServiceDefinition service) throws IOException {
    return open(loops, service, true);
  }

  static ClientPort open(EventLoops loops, ServerServiceDefinition service, boolean fastPath)
      throws IOException {
    ConnectionLimit few = new ConnectionLimit("client", 9, ConnectionCounts.NONE);
    List<ListenPoint> any = ListenPoint.of(List.of(URI.create("http://127.0.0.1:0")));
    ClientPort.Limits limits = new ClientPort.Limits(few, 1 << 20, GrpcConfig.DEFAULT);
    return TestPorts.open(
        loops,
        any,
        null,
        new ClientPort.Served(
            List.of(service), null, List.of(), new RequestMemory(64 << 20), fastPath),
        limits);
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    port.close();
    loops.close();
  }

  private void ask(int stream, int bytes) throws IOException {
    client.call(stream, RANGE);
    client.message(stream, request(bytes).toByteArray(), true);
    client.flush();
  }

  private void send(int type, int stream, byte... payload) throws IOException {
    client.write(type, 0, stream, payload);
    client.flush();
  }

  private void expect(String... inOrder) throws InterruptedException {
    for (String event : inOrder) {
      assertEquals(event, events.take());
    }
  }

  @Test
  void answersOfAnyLengthArriveWhole() {
    ManagedChannel grpc =
        NettyChannelBuilder.forAddress("127.0.0.1", number).usePlaintext().build();
    for (int bytes : new int[] {0, 1, 3_994, 3_995, 16_384, 524_275, 524_276, 3 << 20, 7}) {
      assertEquals(answer(bytes), KVGrpc.newBlockingStub(grpc).range(request(bytes)));
      assertEquals(
          answer(bytes),
          KVGrpc.newBlockingStub(grpc).withCompression("gzip").range(request(bytes)));
    }
    assertFalse(events.contains("library"));
    grpc.shutdownNow();
  }

  @Test
  void shortAnswersStayWithinTheConnectionsWindow() throws Exception {
    int calls = 30;
    for (int i = 0; i < calls; i++) {
      ask(2 * i + 1, 3_000);
    }
    assertEquals(FIRST_WINDOW_BYTES, readData(FIRST_WINDOW_BYTES));
    send(RawHttp2.WINDOW_UPDATE, 0, new byte[] {0, 1, 0, 0});
    int rest = calls * (5 + answer(3_000).getSerializedSize()) - FIRST_WINDOW_BYTES;
    assertEquals(rest, readData(rest));
  }

  private int readData(int atLeast) throws IOException {
    int bytes = 0;
    while (bytes < atLeast) {
      bytes += client.await(RawHttp2.DATA).payload().length;
    }
    return bytes;
  }

  @Test
  void andWithinTheStreamsWindow() throws Exception {
    send(RawHttp2.SETTINGS, 0, new byte[] {0, 4, 0, 0, 0, 10});
    ask(1, 100);
    assertEquals(10, readData(1));
    client.close();
    expect("direct", "cancel");
  }

  /// Go's clients ping after each answer, to measure the line.
  @Test
  void pingsBetweenAnswersAreNoFlood() throws Exception {
    for (int i = 0; i < 10; i++) {
      ask(2 * i + 1, 1);
      assertNotNull(client.await(RawHttp2.DATA));
      expect("direct", "complete");
      send(RawHttp2.PING, 0, new byte[8]);
    }
  }

  @Test
  void aSmallerHeaderTableIsConfirmedInTheNextBlock() throws Exception {
    ask(1, 1);
    client.await(RawHttp2.DATA);
    client.await(RawHttp2.HEADERS);
    send(RawHttp2.SETTINGS, 0, new byte[] {0, 1, 0, 0, 0, 0});
    ask(3, 1);
    assertEquals(0x20, client.await(RawHttp2.HEADERS).payload()[0]);
  }

  /// python-h2 refuses an update to 256 once it has asked for 16.
  @Test
  void aHeaderTableThatShrinksTwiceIsNotAnnouncedAboveItsLimit() throws Exception {
    send(RawHttp2.SETTINGS, 0, new byte[] {0, 1, 0, 0, 1, 0});
    send(RawHttp2.SETTINGS, 0, new byte[] {0, 1, 0, 0, 0, 16});
    ask(1, 1);
    byte[] block = client.await(RawHttp2.HEADERS).payload();
    // Updates to 0 and to 16, and no further one.
    assertArrayEquals(new byte[] {0x20, 0x30}, Arrays.copyOf(block, 2));
    assertNotEquals(0x20, block[2] & 0xe0);
  }

  /// Trailers in the middle of a message are `Internal: unexpected EOF` to Go's client.
  @ParameterizedTest
  @ValueSource(strings = {"direct", "library"})
  void aDeadlineInTheMiddleOfAResponseResetsTheStreamAsCancelled(String path) throws Exception {
    client.close();
    port.close();
    open(path.equals("direct"));
    // Loading the classes of a first call must not use up the deadline.
    try (FrameClient first = new FrameClient(port)) {
      first.exchange(FrameClient.grpc(RANGE), new byte[5]);
      expect(path, "complete");
    }
    byte[] deadline = "\0\fgrpc-timeout\u00021S".getBytes(StandardCharsets.US_ASCII);
    client.write(
        RawHttp2.HEADERS,
        RawHttp2.END_HEADERS,
        1,
        Bytes.concat(RawHttp2.headersOf(RANGE), deadline));
    client.message(1, request(1 << 20).toByteArray(), true);
    client.flush();
    assertEquals(FIRST_WINDOW_BYTES, readData(FIRST_WINDOW_BYTES));

    RawHttp2.Frame end = client.read();
    while (end.type() != RawHttp2.HEADERS && end.type() != RawHttp2.RST_STREAM) {
      end = client.read();
    }
    assertEquals(RawHttp2.RST_STREAM, end.type());
    assertArrayEquals(new byte[] {0, 0, 0, 8}, end.payload());
    expect(path, "cancel");
  }

  @Test
  void theEndOfTheStreamMayComeInAFrameOfItsOwn() throws Exception {
    client.call(1, RANGE);
    client.message(1, request(7).toByteArray(), false);
    client.write(RawHttp2.DATA, RawHttp2.END_STREAM, 1, new byte[0]);
    client.flush();
    assertEquals(5 + answer(7).getSerializedSize(), readData(1));
    expect("direct", "complete");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5, 6, 4_000, 16_384})
  void aRequestInAnyFramesTakesTheFastPath(int frameBytes) throws Exception {
    byte[] message =
        request(7).toBuilder()
            .setKey(ByteString.copyFrom(new byte[3 * frameBytes]))
            .build()
            .toByteArray();
    byte[] data = Bytes.concat(new byte[1], Ints.toByteArray(message.length), message);
    client.call(1, RANGE);
    client.flush();
    expect("direct");
    for (int at = 0; at < data.length; at += frameBytes) {
      send(RawHttp2.DATA, 1, Arrays.copyOfRange(data, at, Math.min(data.length, at + frameBytes)));
    }
    assertEquals(5 + answer(7).getSerializedSize(), readData(1));
    expect("complete");
  }

  @ParameterizedTest
  @CsvSource({
    "content-type,application/grpc+proto",
    "grpc-encoding,identity",
    "grpc-encoding,gzip",
    "grpc-trace-bin,AAAA",
    "host,test"
  })
  void aRequestWithAnyLegalHeaderTakesTheFastPath(String name, String value) throws Exception {
    try (FrameClient other = new FrameClient(port)) {
      var response = other.exchange(FrameClient.grpc(RANGE).set(name, value), new byte[5]);
      assertEquals("0", response.headers.get("grpc-status"));
      expect("direct", "complete");
    }
  }

  @Test
  void aResetCancelsItsCallAlone() throws Exception {
    ask(1, NEVER);
    send(RawHttp2.RST_STREAM, 1, new byte[] {0, 0, 0, 8});
    ask(3, 1);
    expect("direct", "cancel", "direct", "complete");
  }

  @Test
  void aPortThatClosesEndsTheConnectionOfAnOpenCall() throws Exception {
    ask(1, NEVER);
    expect("direct");
    port.close();
    assertNull(client.await(RawHttp2.RST_STREAM));
    expect("cancel");
  }

  /// The reset cannot be sent, so the stream stays open until the connection closes.
  @Test
  void aCallOnAStreamThatWasResetEndsWithItsConnection() throws Exception {
    clogWithAnAnswer(new byte[0]);
    client.call(3, RANGE);
    send(RawHttp2.WINDOW_UPDATE, 3, new byte[4]);
    expect("direct");
    client.close();
    expect("cancel", "cancel");
  }

  @Test
  void anAnswerIsAccountedForBeyondItsDeadlineWhileItIsHeld() throws Exception {
    clogWithAnAnswer("\0\fgrpc-timeout\u00021S".getBytes(StandardCharsets.US_ASCII));
    assertNull(events.poll(1, TimeUnit.SECONDS));
    assertNotNull(client.await(RawHttp2.RST_STREAM));
    expect("cancel");
  }

  /// Asks for more than the socket takes, with windows that allow it.
  private void clogWithAnAnswer(byte[] moreHeaders) throws Exception {
    send(RawHttp2.SETTINGS, 0, new byte[] {0, 4, 64, 0, 0, 0});
    send(RawHttp2.WINDOW_UPDATE, 0, new byte[] {64, 0, 0, 0});
    client.write(
        RawHttp2.HEADERS,
        RawHttp2.END_HEADERS,
        1,
        Bytes.concat(RawHttp2.headersOf(RANGE), moreHeaders));
    client.message(1, request(16 << 20).toByteArray(), true);
    client.flush();
    expect("direct");
    client.await(RawHttp2.DATA);
    assertNull(events.poll(500, TimeUnit.MILLISECONDS));
  }
}
