package dev.etcdj.server.transport.port;

import static dev.etcdj.server.transport.port.FrameClient.grpc;
import static dev.etcdj.server.transport.port.FrameClient.http;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.ImmutableList;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.integration.TestMember;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: what the port keeps of a request's headers is small or counted, on each protocol.
/// So are the messages that a stream does not read.
///
/// Method: a real port, and clients that write the bytes themselves. Source: AUTH-40; RFC 7541.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LargeHeadersTest {
  private static final String CHECK = "grpc.health.v1.Health/Check";
  private static final int CONTINUATION = 9;
  private static final int FRAME_BYTES = 16 << 10;

  private final EventLoops loops = new EventLoops("test-headers", 1);
  private final RequestMemory memory = new RequestMemory(1 << 20);
  private final BlockingQueue<Metadata> seen = new LinkedBlockingQueue<>();
  private ClientPort port;
  private FrameClient client;

  @BeforeEach
  void open() throws IOException {
    Router router = new Router();
    router.add(
        "*",
        "/ok",
        new Route.Buffered(9, _ -> CompletableFuture.completedFuture(HttpReply.empty(200))));
    var recorder =
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            seen.add(headers);
            return new ServerStreamTracer() {};
          }
        };
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(new HealthStatusManager().getHealthService().bindService(), readsNothing()),
                router,
                List.of(recorder),
                memory,
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 9, ConnectionCounts.NONE),
                1 << 20,
                GrpcConfig.DEFAULT));
    client = new FrameClient(port);
  }

  private static ServerServiceDefinition readsNothing() {
    var method =
        HealthGrpc.getWatchMethod().toBuilder().setFullMethodName("unread.Service/Stream").build();
    return ServerServiceDefinition.builder("unread.Service")
        .addMethod(method, (_, _) -> new ServerCall.Listener<>() {})
        .build();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    port.close();
    loops.close();
  }

  /// The first method takes the fast path, and the second goes to grpc-java's server.
  @ParameterizedTest
  @ValueSource(strings = {CHECK, "grpc.health.v1.Health/Watch"})
  void aCallKeepsOneValueOfTheHeadersThatTheServerReads(String method) throws Exception {
    String large = "x".repeat(2_000);
    Http2Headers headers =
        grpc(method)
            .authority(large)
            .add("user-agent", large)
            .add("x-context", large)
            .add("token", large, "second")
            .add("hasleader", "false", "true")
            .add("client-api-version", large);
    client.open(headers, false);
    client.frames.flush();

    Metadata kept = seen.take();
    assertEquals(List.of(large), values(kept, "token"));
    assertEquals(List.of("true"), values(kept, "hasleader"));
    assertEquals(List.of(""), values(kept, "client-api-version"));
    assertTrue(kept.toString().length() < large.length() + 300, kept::toString);
  }

  private static List<String> values(Metadata metadata, String name) {
    return ImmutableList.copyOf(
        metadata.getAll(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
  }

  /// Sends the first frames of a header block. Each is a run of the field `a: b`.
  private void beginBlock(int frames) throws IOException {
    client.frames.write(RawHttp2.HEADERS, 0, 1, RawHttp2.headersOf(CHECK));
    ByteBuffer fields = ByteBuffer.allocate(FRAME_BYTES);
    while (fields.hasRemaining()) {
      fields.put(new byte[] {0, 1, 'a', 124}).put("b".repeat(124).getBytes(StandardCharsets.UTF_8));
    }
    for (int i = 0; i < frames; i++) {
      client.frames.write(CONTINUATION, 0, 1, fields.array());
    }
    client.frames.flush();
  }

  @Test
  void aHeaderBlockIsCountedUntilItIsWhole() throws Exception {
    beginBlock(10);
    TestMember.await(() -> memory.bytes() > 10 * FRAME_BYTES);

    client.frames.write(CONTINUATION, RawHttp2.END_HEADERS, 1, new byte[0]);
    client.frames.message(1, new byte[0], true);
    client.frames.flush();
    assertEquals(1, client.frames.await(RawHttp2.DATA).stream());
    TestMember.await(() -> memory.bytes() == 0);
  }

  @Test
  void aHeaderBlockWithoutRoomClosesOnlyItsConnection() throws Exception {
    assertTrue(memory.newRequest(this).setArriving(1 << 20));
    try (FrameClient other = new FrameClient(port)) {
      beginBlock(2);

      assertNull(client.frames.await(RawHttp2.DATA));
      assertEquals("0", other.exchange(grpc(CHECK), new byte[5]).headers.get("grpc-status"));
      assertEquals(1 << 20, memory.bytes());
    }
  }

  /// An encoder that has put a field into its table sends only an index the next time.
  @Test
  void aLargeTableOfTheClientIsNotFilledWithErrorTexts() throws Exception {
    client.frames.write(
        RawHttp2.SETTINGS,
        0,
        0,
        ByteBuffer.allocate(6).putShort((short) 1).putInt(1 << 30).array());
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < 50; i++) {
        client.open(grpc(i + "x".repeat(400) + "/Method"), true);
        client.frames.flush();
        assertTrue(client.frames.await(RawHttp2.HEADERS).payload().length > 300, "round " + round);
      }
    }
  }

  @Test
  void anHttpStreamWithLargeHeadersIsCountedFromTheFirst() throws Exception {
    int stream = client.open(http("POST", "/ok").add("cookie", "x".repeat(10_000)), false);
    client.frames.flush();
    TestMember.await(() -> memory.bytes() > 10_000);

    client.frames.write(RawHttp2.DATA, RawHttp2.END_STREAM, stream, new byte[0]);
    assertEquals("200", client.await(stream).headers.get(":status"));
    TestMember.await(() -> memory.bytes() == 0);
  }

  private int sendUnreadMessages() throws Exception {
    int stream = client.open(grpc("unread.Service/Stream"), false);
    for (int i = 0; i < 500; i++) {
      client.frames.message(stream, new byte[100], false);
    }
    client.frames.flush();
    return stream;
  }

  @Test
  void unreadMessagesAreCountedUntilTheirStreamEnds() throws Exception {
    int stream = sendUnreadMessages();
    TestMember.await(() -> memory.bytes() > 50_000);

    client.frames.write(RawHttp2.RST_STREAM, 0, stream, new byte[4]);
    client.frames.flush();
    TestMember.await(() -> memory.bytes() == 0);
  }

  @Test
  void unreadMessagesWithoutRoomResetOnlyTheirStream() throws Exception {
    assertTrue(memory.newRequest(this).setArriving(1 << 20));

    assertEquals(RawHttp2.ENHANCE_YOUR_CALM, client.await(sendUnreadMessages()).resetCode);
    assertEquals("0", client.exchange(grpc(CHECK), new byte[5]).headers.get("grpc-status"));
  }

  private Socket http1(String bytes) throws IOException {
    Socket socket =
        new Socket("127.0.0.1", ((InetSocketAddress) port.addresses().getFirst()).getPort());
    socket.getOutputStream().write(bytes.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static String statusLine(Socket socket) throws IOException {
    return new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
        .readLine();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a long line", "many fields", "many trailers"})
  void anIncompleteHttp1HeadIsCountedUntilItsConnectionCloses(String shape) throws Exception {
    String fields = "a:\r\n".repeat(900);
    String rest =
        switch (shape) {
          case "a long line" -> "a: " + "x".repeat(60_000);
          case "many fields" -> fields;
          default -> "Transfer-Encoding: chunked\r\n\r\n0\r\n" + fields;
        };
    try (Socket _ = http1("POST /ok HTTP/1.1\r\n" + rest)) {
      TestMember.await(() -> memory.bytes() >= 60_000);
    }
    TestMember.await(() -> memory.bytes() == 0);
  }

  @Test
  void anHttp1HeadHasAtMostAThousandFields() throws Exception {
    try (Socket most = http1("GET /ok HTTP/1.1\r\n" + "a:\r\n".repeat(1_000) + "\r\n");
        Socket more = http1("GET /ok HTTP/1.1\r\n" + "a:\r\n".repeat(1_001) + "\r\n")) {
      assertEquals("HTTP/1.1 200 OK", statusLine(most));
      assertEquals("HTTP/1.1 431 Request Header Fields Too Large", statusLine(more));
    }
  }

  @Test
  void ordinaryHttp1RequestsNeedNoMemory() throws Exception {
    assertTrue(memory.newRequest(this).setArriving(1 << 20));
    String request = "GET /ok HTTP/1.1\r\n" + "name: value\r\n".repeat(30) + "\r\n";
    try (Socket socket = http1(request)) {
      for (int i = 0; i < 100; i++) {
        assertEquals("HTTP/1.1 200 OK", statusLine(socket));
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      }
    }
  }
}
