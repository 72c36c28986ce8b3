package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a stream that takes the short way reads messages however they are cut into frames,
/// keeps the windows of both sides, and ends exactly once.
///
/// Method: a real port, frames written and read one by one. Source: RFC 9113, gRPC over HTTP/2.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectStreamsTest {
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
  private static final int MESSAGE_BYTES = 7;

  private final EventLoops loops = new EventLoops("test-direct", 1);
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final AtomicInteger served = new AtomicInteger();
  private ClientPort port;
  private RawHttp2 client;

  /// Answers with the request's id, and asks for the next when the client has room.
  private ServerCall.Listener<LeaseKeepAliveRequest> serve(
      ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call, Metadata headers) {
    events.add(call.getClass().getName().startsWith("io.grpc") ? "library" : "direct");
    call.sendHeaders(new Metadata());
    return new ServerCall.Listener<>() {
      private boolean asked;

      @Override
      public void onReady() {
        if (!asked && call.isReady()) {
          asked = true;
          call.request(1);
        }
      }

      @Override
      public void onMessage(LeaseKeepAliveRequest request) {
        asked = false;
        served.incrementAndGet();
        call.sendMessage(LeaseKeepAliveResponse.newBuilder().setID(request.getID()).build());
        onReady();
      }

      @Override
      public void onHalfClose() {
        call.close(Status.OK, new Metadata());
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

  @BeforeEach
  void open() throws IOException {
    port =
        DirectCallsTest.open(
            loops,
            ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
                .addMethod(LeaseGrpc.getLeaseKeepAliveMethod(), this::serve)
                .build());
    client = new RawHttp2(((InetSocketAddress) port.addresses().getFirst()).getPort());
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    port.close();
    loops.close();
  }

  /// `count` messages with their prefixes, whose `field` counts from 1 to 100 and again.
  private static byte[] messages(int field, int count) {
    ByteBuffer all = ByteBuffer.allocate(count * MESSAGE_BYTES);
    for (int i = 0; i < count; i++) {
      all.put((byte) 0).putInt(2).put((byte) (field << 3)).put((byte) (1 + i % 100));
    }
    return all.array();
  }

  private static byte[] requests(int count) {
    return messages(LeaseKeepAliveRequest.ID_FIELD_NUMBER, count);
  }

  private static byte[] answers(int count) {
    return messages(LeaseKeepAliveResponse.ID_FIELD_NUMBER, count);
  }

  private void begin() throws Exception {
    client.call(1, KEEP_ALIVE);
    client.flush();
    assertEquals("direct", events.take());
    assertNotNull(client.await(RawHttp2.HEADERS));
  }

  private void send(int type, int flags, int stream, byte... payload) throws IOException {
    client.write(type, flags, stream, payload);
    client.flush();
  }

  private void sendInFrames(byte[] data, int frameBytes) throws IOException {
    for (int at = 0; at < data.length; at += frameBytes) {
      send(
          RawHttp2.DATA,
          0,
          1,
          Arrays.copyOfRange(data, at, Math.min(data.length, at + frameBytes)));
    }
  }

  private byte[] readData(int bytes) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (all.size() < bytes) {
      all.write(client.await(RawHttp2.DATA).payload());
    }
    return all.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 7, 10, 700})
  void messagesAreReadHoweverTheyAreCut(int frameBytes) throws Exception {
    begin();
    sendInFrames(requests(100), frameBytes);
    send(RawHttp2.DATA, RawHttp2.END_STREAM, 1);
    assertArrayEquals(answers(100), readData(100 * MESSAGE_BYTES));
    assertEquals("complete", events.take());
  }

  @Test
  void aStreamOutlivesItsFirstWindows() throws Exception {
    begin();
    for (int round = 0; round < 30; round++) {
      sendInFrames(requests(1_000), 7_000);
      assertArrayEquals(answers(1_000), readData(7_000));
      byte[] more = ByteBuffer.allocate(4).putInt(7_000).array();
      send(RawHttp2.WINDOW_UPDATE, 0, 0, more);
      send(RawHttp2.WINDOW_UPDATE, 0, 1, more);
    }
  }

  @Test
  void aClientThatDoesNotReadIsNeitherServedNorGivenRoom() throws Exception {
    begin();
    send(RawHttp2.SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 10 * MESSAGE_BYTES});
    sendInFrames(requests(9_000), 7_000);
    send(RawHttp2.DATA, RawHttp2.END_STREAM, 1);
    assertArrayEquals(answers(10), readData(10 * MESSAGE_BYTES));
    send(RawHttp2.PING, 0, 0, new byte[8]);
    for (var frame = client.read(); frame.type() != RawHttp2.PING; frame = client.read()) {
      assertEquals(0, frame.stream());
    }
    assertTrue(served.get() <= 11, served + " served");
    send(RawHttp2.WINDOW_UPDATE, 0, 1, new byte[] {0, 1, 0, 0});
    assertEquals(8_990 * MESSAGE_BYTES, readData(8_990 * MESSAGE_BYTES).length);
    assertEquals("complete", events.take());
  }

  @Test
  void theBeginningOfAMessageDoesNotKeepTheRoomOfALongOneBeforeIt() throws Exception {
    // A field that nobody knows, of 32,768 bytes, and the first byte of the next message.
    byte[] data =
        ByteBuffer.allocate(5 + 4 + 32_768 + 1)
            .put((byte) 0)
            .putInt(4 + 32_768)
            .putInt(0x7a808002)
            .array();
    long before = liveHeapBytes();
    int streams = 1_000;
    for (int stream = 1; stream < 2 * streams; stream += 2) {
      client.call(stream, KEEP_ALIVE);
      for (int at = 0; at < data.length; at += 16_000) {
        send(
            RawHttp2.DATA,
            0,
            stream,
            Arrays.copyOfRange(data, at, Math.min(data.length, at + 16_000)));
      }
      assertNotNull(client.await(RawHttp2.DATA));
    }
    long held = liveHeapBytes() - before;
    assertTrue(held < streams * 16_000, held + " bytes are held");
  }

  private static long liveHeapBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  @Test
  void pingsBetweenAnswersAreNoFlood() throws Exception {
    begin();
    for (int i = 0; i < 10; i++) {
      sendInFrames(requests(1), MESSAGE_BYTES);
      assertNotNull(client.await(RawHttp2.DATA));
      send(RawHttp2.PING, 0, 0, new byte[8]);
    }
  }

  /// Compressed, of an unknown kind, too long, and cut off.
  @ParameterizedTest
  @ValueSource(strings = {"\1\0\0\0\0", "\2\0\0\0\0", "\0\177\0\0\0", "\0\0\0\0\2\10"})
  void whatCannotBeReadEndsTheCall(String data) throws Exception {
    begin();
    send(RawHttp2.DATA, RawHttp2.END_STREAM, 1, data.getBytes(StandardCharsets.US_ASCII));
    RawHttp2.Frame trailers = client.await(RawHttp2.HEADERS);
    assertTrue(
        new String(trailers.payload(), StandardCharsets.ISO_8859_1).contains("grpc-message"));
    assertEquals("complete", events.take());
    assertEquals(0, served.get());
  }

  @Test
  void headersForASecondTimeBeginNoSecondCall() throws Exception {
    begin();
    int flags = RawHttp2.END_HEADERS | RawHttp2.END_STREAM;
    send(RawHttp2.HEADERS, flags, 1, RawHttp2.headersOf(KEEP_ALIVE));
    assertEquals("cancel", events.take());
    assertNull(events.poll(200, TimeUnit.MILLISECONDS));
  }

  @Test
  void aResetCancelsTheCall() throws Exception {
    begin();
    sendInFrames(Arrays.copyOf(requests(1), 3), 3);
    send(RawHttp2.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
    assertEquals("cancel", events.take());
  }

  @Test
  void aPortThatClosesEndsTheConnection() throws Exception {
    begin();
    port.close();
    assertNull(client.await(RawHttp2.RST_STREAM));
    assertEquals("cancel", events.take());
  }

  @Test
  void aStreamEndsAtItsDeadline() throws Exception {
    byte[] deadline = "\0\fgrpc-timeout\u00021S".getBytes(StandardCharsets.US_ASCII);
    send(
        RawHttp2.HEADERS,
        RawHttp2.END_HEADERS,
        1,
        Bytes.concat(RawHttp2.headersOf(KEEP_ALIVE), deadline));
    assertEquals("direct", events.take());
    assertEquals(0, client.await(RawHttp2.HEADERS).flags() & RawHttp2.END_STREAM);
    assertEquals(RawHttp2.END_STREAM, client.await(RawHttp2.HEADERS).flags() & RawHttp2.END_STREAM);
    assertEquals("cancel", events.take());
  }
}
