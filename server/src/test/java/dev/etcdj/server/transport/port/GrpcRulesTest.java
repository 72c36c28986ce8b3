package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.transport.http.EventLoops;
import io.grpc.stub.StreamObserver;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: compression, deadlines and bad headers are handled as in etcd, with and without the
/// fast path, and a refused call leaves its connection usable.
///
/// Method: a real port, frames written one by one. Source: grpc-go 1.83, which etcd 3.7.5 runs.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GrpcRulesTest {
  private static final byte[] EMPTY_REQUEST = new byte[5];

  private final EventLoops loops = new EventLoops("test-rules", 1);
  private final AtomicInteger served = new AtomicInteger();
  private ClientPort port;
  private FrameClient client;

  private void open(boolean fastPath) throws IOException {
    var service =
        new KVGrpc.KVImplBase() {
          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> responses) {
            served.incrementAndGet();
            // Keeps the loop from running its timers.
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(request.getLimit()));
            responses.onNext(
                RangeResponse.newBuilder()
                    .addKvs(KeyValue.newBuilder().setKey(request.getKey()))
                    .build());
            responses.onCompleted();
          }
        };
    port = DirectCallsTest.open(loops, service.bindService(), fastPath);
    client = new FrameClient(port);
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    port.close();
    loops.close();
  }

  private static Http2Headers range() {
    return FrameClient.grpc("etcdserverpb.KV/Range");
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }

  private FrameClient.Response sendCompressed(byte[] message) throws Exception {
    return client.exchange(
        range().set("grpc-encoding", "gzip"),
        Bytes.concat(new byte[] {1}, Ints.toByteArray(message.length), message));
  }

  private FrameClient.Response sendHeader(String name, String value) throws Exception {
    return client.exchange(range().set(name, value), EMPTY_REQUEST);
  }

  /// @param expected the HTTP status, the gRPC code, and the beginning of the text
  private void assertRefused(String expected, FrameClient.Response response) throws Exception {
    String actual =
        Stream.of(":status", "grpc-status", "grpc-message")
            .map(response.headers::get)
            .collect(Collectors.joining(" "));
    assertTrue(actual.startsWith(expected), actual);
    assertEquals("0", client.exchange(range(), EMPTY_REQUEST).headers.get("grpc-status"));
    assertEquals(1, served.getAndSet(0), "the refused call was served");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCompressedCallGetsACompressedResponse(boolean fastPath) throws Exception {
    open(fastPath);
    ByteString key = ByteString.copyFrom(new byte[50_000]);
    var response =
        sendCompressed(gzip(RangeRequest.newBuilder().setKey(key).build().toByteArray()));
    byte[] body = response.body.toByteArray();
    assertEquals("gzip", response.headers.get("grpc-encoding"));
    assertEquals(1, body[0]);
    assertTrue(body.length < 1_000, body.length + " bytes");
    var plain = new GZIPInputStream(new ByteArrayInputStream(body, 5, body.length));
    assertEquals(key, RangeResponse.parseFrom(plain).getKvs(0).getKey());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void badCompressionIsRefused(boolean fastPath) throws Exception {
    open(fastPath);
    assertRefused(
        "200 8 grpc: received message after decompression larger than max 1572864",
        sendCompressed(gzip(new byte[2 << 20])));
    assertRefused(
        "200 13 grpc: failed to decompress the message: gzip: invalid header",
        sendCompressed(new byte[20]));
    assertRefused(
        "200 13 grpc: failed to read decompressed data: unexpected EOF",
        sendCompressed(Arrays.copyOf(gzip(new byte[1_000]), 14)));
    assertRefused("200 12 grpc: Decompressor is not installed", sendHeader("grpc-encoding", "br"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeadlineThatHasPassedIsNotServed(boolean fastPath) throws Exception {
    open(fastPath);
    assertRefused("200 4 context deadline exceeded", sendHeader("grpc-timeout", "0S"));
    assertRefused("200 4 context deadline exceeded", sendHeader("grpc-timeout", "1n"));

    int late = client.open(range().set("grpc-timeout", "10m"), false);
    int slow = client.open(range(), false);
    client.frames.message(slow, RangeRequest.newBuilder().setLimit(20).build().toByteArray(), true);
    client.frames.message(late, new byte[0], true);
    client.await(slow);
    served.decrementAndGet();
    assertRefused("200 4 context deadline exceeded", client.await(late));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void badHeadersGetAResponse(boolean fastPath) throws Exception {
    open(fastPath);
    for (String timeout : List.of("", "5", "5x", "-5S", "123456789S")) {
      assertRefused("400 13 malformed grpc-timeout: ", sendHeader("grpc-timeout", timeout));
    }
    assertRefused("400 13 malformed request headers", sendHeader("te", "gzip"));
    assertRefused("400 13 malformed request headers", sendHeader("connection", "close"));
    assertRefused("400 13 malformed request headers", sendHeader("trace-bin", "!"));
    assertRefused("405 13 Received a HEADERS frame with :method", sendHeader(":method", "PUT"));
    assertRefused("415 3 invalid gRPC request", sendHeader("content-type", "application/grpc-web"));
  }
}
