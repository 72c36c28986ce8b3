package dev.etcdj.server.api.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.integration.TestMember;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantees what clients without gRPC rely on beyond the single answer: that streams flow both
/// ways, end with their client, and hold nothing for one that does not read. Answers themselves are
/// compared with etcd's by the conformance suite. Method: a member in this JVM, asked over sockets.
class GatewayTest {
  private static final String WATCHERS = "etcd_debugging_mvcc_watcher_total";
  private static final String EVENTS = "etcd_debugging_mvcc_events_total";

  private static TestMember member;

  @BeforeAll
  static void start() throws Exception {
    member = TestMember.alone();
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  /// A connection that asks by hand, so that requests can be cut wherever the test wants.
  private static final class Connection implements AutoCloseable {
    private final Socket socket = new Socket();
    private final BufferedReader in;
    private int length;

    Connection() throws IOException {
      socket.setReceiveBufferSize(4 << 10);
      socket.connect(member.server().clientAddresses().getFirst());
      socket.setSoTimeout(20_000);
      in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    }

    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(UTF_8));
    }

    void post(String path, String json) throws IOException {
      send(
          "POST /v3/%s HTTP/1.1\r\nHost: m\r\nContent-Length: %d\r\n\r\n%s"
              .formatted(path, json.length(), json));
    }

    void beginPost(String path) throws IOException {
      send("POST /v3/" + path + " HTTP/1.1\r\nHost: m\r\nTransfer-Encoding: chunked\r\n\r\n");
    }

    void chunk(String json) throws IOException {
      send(Integer.toHexString(json.length()) + "\r\n" + json + "\r\n");
    }

    /// The status of the next answer, with its headers skipped.
    int status() throws IOException {
      String status = in.readLine();
      String line = status;
      while (!line.isEmpty()) {
        line = in.readLine();
        if (line.startsWith("content-length: ")) {
          length = Integer.parseInt(line.substring("content-length: ".length()));
        }
      }
      return Integer.parseInt(status.split(" ", 3)[1]);
    }

    /// The body of an answer that came as a whole.
    String body() throws IOException {
      return read(length);
    }

    /// The next line of a chunked answer, empty at its end.
    String line() throws IOException {
      int bytes = Integer.parseInt(in.readLine(), 16);
      String line = read(bytes);
      in.readLine();
      return line;
    }

    private String read(int characters) throws IOException {
      char[] text = new char[characters];
      int read = 0;
      while (read < characters) {
        read += in.read(text, read, characters - read);
      }
      return new String(text);
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private static void put(String key, ByteString value) {
    var _ =
        KVGrpc.newBlockingStub(member.channel())
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(value)
                    .build());
  }

  @Test
  void callsAreCountedAsThoseOfGrpc() throws Exception {
    String leases =
        "grpc_method=\"LeaseLeases\",grpc_service=\"etcdserverpb.Lease\",grpc_type=\"unary\"}";
    String compact =
        "grpc_method=\"Compact\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";
    String renewals =
        "grpc_method=\"LeaseKeepAlive\",grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}";
    String sent = "grpc_server_msg_sent_total{" + renewals;
    String handled = "grpc_server_handled_total{grpc_code=";
    double sentBefore = member.metric(sent);
    double endedBefore = member.metric(handled + "\"OK\"," + renewals);
    try (Connection succeeds = new Connection();
        Connection fails = new Connection();
        Connection streams = new Connection()) {
      succeeds.post("lease/leases", "{}");
      fails.post("kv/compaction", "{\"revision\":999999999}");
      streams.post("lease/keepalive", "{\"ID\":1}{\"ID\":2}");
      TestMember.await(() -> member.metric(handled + "\"OK\"," + leases) == 1);
      TestMember.await(() -> member.metric(handled + "\"OutOfRange\"," + compact) == 1);
      TestMember.await(() -> member.metric(handled + "\"OK\"," + renewals) == endedBefore + 1);
    }
    assertEquals(1, member.metric("grpc_server_started_total{" + leases));
    assertEquals(1, member.metric("grpc_server_msg_received_total{" + leases));
    assertEquals(sentBefore + 2, member.metric(sent));
  }

  /// A text frame of `json`, padded to `bytes`, with a mask of zeros.
  private static byte[] frame(String json, int bytes) {
    return ByteBuffer.allocate(8 + bytes)
        .putShort((short) 0x81fe)
        .putShort((short) bytes)
        .putInt(0)
        .put((" ".repeat(bytes - json.length()) + json).getBytes(UTF_8))
        .array();
  }

  /// Waits for longer than a client may be silent within a request.
  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aFrameThatTheMemberHasStoppedReadingDoesNotTimeOut() throws Exception {
    String create = "{\"create_request\":{\"key\":\"" + base64("unread") + "\"}}";
    awaitWatchers(0);
    try (Connection client = new Connection()) {
      client.send(
          "GET /v3/watch HTTP/1.1\r\nHost: m\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
              + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: a2V5\r\n\r\n");
      assertEquals(101, client.status());
      // A long frame makes Netty read the later ones with a large buffer.
      client.socket.getOutputStream().write(frame(create, 60_000));
      awaitWatchers(1);
      double events = member.metric(EVENTS);
      put("unread", ByteString.copyFrom(new byte[1 << 20]));
      TestMember.await(() -> member.metric(EVENTS) > events);

      byte[] frames = Bytes.concat(frame(create, 200), frame(create, 20_000));
      client.socket.getOutputStream().write(frames, 0, 10_000);
      awaitWatchers(2);
      client.socket.getOutputStream().write(frames, 10_000, frames.length - 10_000);
      Thread.sleep(11_000);
      assertEquals(2, member.metric(WATCHERS));
      client.socket.getInputStream().skipNBytes((4 << 20) / 3);
      awaitWatchers(3);
    }
    awaitWatchers(0);
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static void awaitWatchers(double count) throws Exception {
    TestMember.await(() -> member.metric(WATCHERS) == count);
  }

  @Test
  void aWatchTakesRequestsAndSendsEventsAtTheSameTime() throws Exception {
    double before = member.metric(WATCHERS);
    try (Connection client = new Connection()) {
      client.beginPost("watch");
      client.chunk(
          "{\"create_request\":{\"key\":\"" + base64("one") + "\",\"watch_id\":1}}{\"create_re");
      assertEquals(200, client.status());
      assertTrue(client.line().contains("\"watch_id\":\"1\",\"created\":true"));
      client.chunk("quest\":{\"key\":\"" + base64("two") + "\",\"watch_id\":2}}");
      assertTrue(client.line().contains("\"watch_id\":\"2\",\"created\":true"));
      put("two", ByteString.copyFromUtf8("x"));
      assertTrue(client.line().contains("\"value\":\"eA==\""));
      client.chunk("{nonsense");
      put("two", ByteString.copyFromUtf8("y"));
      assertTrue(client.line().contains("\"value\":\"eQ==\""));
    }
    awaitWatchers(before);
  }

  /// Python's etcd3gw parses each chunk as one object.
  @Test
  void aLargeMessageIsOneChunk() throws Exception {
    String value = "v".repeat(200_001);
    String key = "{\"key\":\"" + base64("chunk") + "\"}";
    put("chunk", ByteString.copyFromUtf8(value));
    try (Connection client = new Connection()) {
      client.post("kv/range", key);
      assertEquals(200, client.status());
      assertTrue(client.line().endsWith(base64(value) + "\"}],\"count\":\"1\"}"));
      assertEquals("", client.line());

      client.post("watch", "{\"create_request\":" + key + "}");
      assertEquals(200, client.status());
      assertTrue(client.line().contains("\"created\":true"));
      for (int i = 0; i < 2; i++) {
        put("chunk", ByteString.copyFromUtf8(value));
        String object = client.line();
        assertTrue(object.startsWith("{\"result\":{\"header\":"));
        assertTrue(object.endsWith(base64(value) + "\"}}]}}"));
        assertEquals("\n", client.line());
      }
    }
    awaitWatchers(0);
  }

  @Test
  void aLargeMessageIsOneWebSocketFrameThatNoPongInterrupts() throws Exception {
    String value = "v".repeat(1 << 20);
    awaitWatchers(0);
    try (Connection client = new Connection()) {
      client.send(
          "GET /v3/watch HTTP/1.1\r\nHost: m\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
              + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: a2V5\r\n\r\n");
      assertEquals(101, client.status());
      String create = "{\"create_request\":{\"key\":\"" + base64("frame") + "\"}}";
      client.socket.getOutputStream().write(frame(create, 200));
      DataInputStream in = new DataInputStream(client.socket.getInputStream());
      assertEquals(0x81, in.read());
      int length = in.read();
      in.skipNBytes(length == 126 ? in.readUnsignedShort() : length);

      put("frame", ByteString.copyFromUtf8(value));
      assertEquals(0x817f, in.readUnsignedShort());
      client.socket.getOutputStream().write(new byte[] {(byte) 0x89, (byte) 0x80, 0, 0, 0, 0});
      String object = new String(in.readNBytes((int) in.readLong()), UTF_8);
      assertTrue(object.endsWith(base64(value) + "\"}}]}}"));
      assertEquals(0x8a00, in.readUnsignedShort());
    }
    awaitWatchers(0);
  }

  @Test
  void aWatchEndsWithItsClient() throws Exception {
    double before = member.metric(WATCHERS);
    try (Connection client = new Connection()) {
      client.post("watch", "{\"create_request\":{\"key\":\"" + base64("k") + "\"}}");
      assertEquals(200, client.status());
      client.line();
      awaitWatchers(before + 1);
    }
    awaitWatchers(before);
  }

  /// What a client does not read stays in the store, but for what its socket takes. A second
  /// client, who reads, shows that the events were there to be sent.
  @Test
  void aClientThatDoesNotReadHoldsNothing() throws Exception {
    int events = 24;
    double watchers = member.metric(WATCHERS);
    String watch = "{\"create_request\":{\"key\":\"" + base64("big") + "\"}}";
    try (Connection asleep = new Connection();
        Connection awake = new Connection()) {
      for (Connection client : List.of(asleep, awake)) {
        client.post("watch", watch);
        assertEquals(200, client.status());
        client.line();
      }
      double before = member.metric(EVENTS);
      ByteString value = ByteString.copyFrom(new byte[1 << 20]);
      for (int i = 0; i < events; i++) {
        put("big", value);
      }
      readEvents(awake, events);
      double toTheOther = member.metric(EVENTS) - before - events;
      assertTrue(toTheOther < events / 2.0, toTheOther + " of " + events + " were sent");
      readEvents(asleep, events);
    }
    awaitWatchers(watchers);
  }

  private static void readEvents(Connection client, int count) throws IOException {
    int seen = 0;
    while (seen < count) {
      seen += client.line().split("\"version\"", -1).length - 1;
    }
    assertEquals(count, seen);
  }

  @Test
  void requestsFollowEachOtherOnOneConnection() throws Exception {
    try (Connection client = new Connection()) {
      client.post("kv/put", "{\"key\":\"YQ==\"}");
      client.post("lease/keepalive", "{}{\"ID\":9}");
      client.post("kv/range", "{bad");
      client.post("kv/range", "{\"key\":\"YQ==\",\"count_only\":true}");
      assertEquals(200, client.status());
      assertTrue(client.body().startsWith("{\"header\":{\"cluster_id\":"));
      assertEquals(200, client.status());
      assertTrue(client.line().startsWith("{\"result\":{\"header\":"));
      assertTrue(client.line().endsWith(",\"ID\":\"9\"}}\n"));
      assertEquals("", client.line());
      assertEquals(400, client.status());
      assertTrue(client.body().startsWith("{\"code\":3,"));
      assertEquals(200, client.status());
      assertTrue(client.body().endsWith(",\"count\":\"1\"}"));
    }
  }

  /// A web page's way to watch.
  @Test
  void aWebSocketTakesRequestsAndSendsLines() throws Exception {
    double before = member.metric(WATCHERS);
    BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    try (HttpClient client = HttpClient.newHttpClient()) {
      WebSocket socket = socket(client, "watch", messages);
      for (String key : List.of("one", "two")) {
        socket.sendText("{\"create_request\":{\"key\":\"" + base64(key) + "\"}}", true).join();
        assertTrue(next(messages).endsWith("\"created\":true}}"));
      }
      put("two", ByteString.copyFromUtf8("x"));
      assertTrue(next(messages).contains("\"value\":\"eA==\""));
      socket.sendClose(WebSocket.NORMAL_CLOSURE, "").join();
      assertEquals("closed", next(messages));
      awaitWatchers(before);
      socket(client, "kv/range", messages).sendText("{\"key\":\"\"}", true).join();
      assertEquals("{\"code\":3,\"message\":\"etcdserver: key is not provided\"}", next(messages));
      assertEquals("closed", next(messages));
    }
  }

  @Test
  void aSecondMessageOnTheWebSocketOfAUnaryCallIsIgnored() throws Exception {
    try (Connection client = new Connection()) {
      client.send(
          "GET /v3/kv/put HTTP/1.1\r\nHost: m\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
              + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
      while (!client.in.readLine().isEmpty()) {}
      ByteArrayOutputStream frames = new ByteArrayOutputStream();
      for (String key : List.of("first message", "second message")) {
        byte[] json = ("{\"key\":\"" + base64(key) + "\"}").getBytes(UTF_8);
        // A final text frame, masked with zeros.
        frames.write(new byte[] {(byte) 0x81, (byte) (0x80 | json.length), 0, 0, 0, 0});
        frames.write(json);
      }
      client.socket.getOutputStream().write(frames.toByteArray());
      assertTrue(client.in.read() >= 0, "a response arrives");
    }
    put("after both", ByteString.EMPTY);
    assertEquals(List.of(1L, 0L), List.of(count("first message"), count("second message")));
  }

  private static long count(String key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return KVGrpc.newBlockingStub(member.channel()).range(request).getCount();
  }

  private static String next(BlockingQueue<String> messages) throws InterruptedException {
    return String.valueOf(messages.poll(20, TimeUnit.SECONDS));
  }

  private static WebSocket socket(HttpClient client, String path, BlockingQueue<String> messages) {
    URI url =
        URI.create(
            "ws://127.0.0.1:%d/v3/%s"
                .formatted(member.server().clientAddresses().getFirst().getPort(), path));
    return client
        .newWebSocketBuilder()
        .subprotocols("Bearer", "token")
        .buildAsync(
            url,
            new WebSocket.Listener() {
              private final StringBuilder text = new StringBuilder();

              @Override
              public @Nullable CompletionStage<?> onText(
                  WebSocket socket, CharSequence piece, boolean last) {
                text.append(piece);
                if (last) {
                  messages.add(text.toString());
                  text.setLength(0);
                }
                socket.request(1);
                return null;
              }

              @Override
              public @Nullable CompletionStage<?> onClose(
                  WebSocket socket, int status, String reason) {
                messages.add("closed");
                return null;
              }
            })
        .join();
  }

  @Test
  void aMessageMayBeAsLongAsByGrpc() throws Exception {
    try (Connection client = new Connection()) {
      client.post("kv/put", "{\"key\":\"YQ==\",\"value\":\"" + "A".repeat(2_800_000) + "\"}");
      assertEquals(429, client.status());
    }
    try (Connection client = new Connection()) {
      client.post("kv/put", "{\"key\":\"YQ==\",\"value\":\"" + "A".repeat(2_200_000) + "\"}");
      assertEquals(400, client.status());
    }
  }
}
