package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.PoolArenaMetric;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: the fast path sends a large response while another thread still encodes it, and the
/// call ends correctly if it is cancelled or fails in between.
///
/// Method: a real port, and an encoder that waits for the test in the middle of the response.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectLargeResponseTest {
  /// More than the socket's buffers hold.
  private static final int HALF_BYTES = 16 << 20;

  private final EventLoops loops = new EventLoops("test-large", 1);
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> resume = new CompletableFuture<>();
  private final CompletableFuture<Void> encoded = new CompletableFuture<>();
  private final byte[] response = new byte[2 * HALF_BYTES];
  private ClientPort port;
  private RawHttp2 client;
  private int portNumber;

  private final class PausedResponse extends ByteArrayInputStream
      implements Drainable, KnownLength {
    PausedResponse(byte[] bytes) {
      super(bytes);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      target.write(buf, 0, HALF_BYTES);
      resume.join();
      target.write(buf, HALF_BYTES, HALF_BYTES);
      return buf.length;
    }
  }

  private final class PausingMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new PausedResponse(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      throw new UnsupportedOperationException();
    }
  }

  @BeforeEach
  void open() throws IOException {
    new Random(1).nextBytes(response);
    var range = KVGrpc.getRangeMethod();
    var method = range.toBuilder(range.getRequestMarshaller(), new PausingMarshaller()).build();
    port =
        DirectCallsTest.open(
            loops,
            ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(method, (call, _) -> serve(call))
                .build());
    portNumber = ((InetSocketAddress) port.addresses().getFirst()).getPort();
    client = new RawHttp2(portNumber);
  }

  @AfterEach
  void close() throws IOException {
    resume.complete(null);
    client.close();
    port.close();
    loops.close();
  }

  private ServerCall.Listener<RangeRequest> serve(ServerCall<RangeRequest, byte[]> call) {
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onHalfClose() {
        Thread.ofPlatform().start(() -> respond(call));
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

  private void respond(ServerCall<RangeRequest, byte[]> call) {
    try {
      call.sendHeaders(new Metadata());
      call.sendMessage(response);
      call.close(Status.OK, new Metadata());
    } catch (CompletionException failure) {
      call.close(Status.INTERNAL, new Metadata());
    }
    encoded.complete(null);
  }

  /// Sends the request with windows that allow the whole response.
  private void request(String moreHeaders) throws IOException {
    client.write(RawHttp2.SETTINGS, 0, 0, new byte[] {0, 4, 64, 0, 0, 0});
    client.write(RawHttp2.WINDOW_UPDATE, 0, 0, new byte[] {64, 0, 0, 0});
    client.write(
        RawHttp2.HEADERS,
        RawHttp2.END_HEADERS,
        1,
        Bytes.concat(
            RawHttp2.headersOf("etcdserverpb.KV/Range"),
            moreHeaders.getBytes(StandardCharsets.US_ASCII)));
    client.message(1, new byte[0], true);
    client.flush();
  }

  /// Fails on headers or a reset between the DATA frames.
  private byte[] readData(int atLeast) throws IOException {
    ByteArrayOutputStream data = new ByteArrayOutputStream();
    while (data.size() < atLeast) {
      RawHttp2.Frame frame = client.read();
      if (frame.stream() == 1) {
        assertEquals(RawHttp2.DATA, frame.type());
        data.write(frame.payload());
      }
    }
    return data.toByteArray();
  }

  @Test
  void theFirstHalfArrivesBeforeTheSecondIsEncoded() throws Exception {
    byte[] expected = Bytes.concat(new byte[1], Ints.toByteArray(response.length), response);
    request("");
    client.await(RawHttp2.HEADERS);
    byte[] first = readData(HALF_BYTES);
    resume.complete(null);

    assertArrayEquals(expected, Bytes.concat(first, readData(expected.length - first.length)));
    assertEquals(RawHttp2.END_STREAM, client.await(RawHttp2.HEADERS).flags() & RawHttp2.END_STREAM);
    assertEquals("complete", events.take());
  }

  @Test
  void aClientThatDoesNotReadDoesNotBlockTheEncoder() throws Exception {
    resume.complete(null);
    request("");
    encoded.get();

    client.close();
    assertEquals("cancel", events.take());
  }

  /// The handler gives the memory of the response back when the call ends.
  @Test
  void aCallOutlivesItsDeadlineWhileItsBuffersAreQueued() throws Exception {
    request("\0\fgrpc-timeout\u00021S");
    client.await(RawHttp2.DATA);
    assertNull(events.poll(1500, TimeUnit.MILLISECONDS));

    assertArrayEquals(new byte[] {0, 0, 0, 8}, client.await(RawHttp2.RST_STREAM).payload());
    assertEquals("cancel", events.take());
  }

  @Test
  void buffersThatAreEncodedAfterACancellationAreReleased() throws Exception {
    long before = largeBuffersInUse();
    request("");
    client.await(RawHttp2.DATA);
    client.close();
    assertEquals("cancel", events.take());

    resume.complete(null);
    encoded.get();
    port.close();
    loops.close();
    // The second half takes 32 buffers. The pool is shared, and threads may cache a few.
    long left = largeBuffersInUse() - before;
    assertTrue(left < 16, left + " buffers are still in use");
  }

  private static long largeBuffersInUse() {
    return PooledByteBufAllocator.DEFAULT.metric().directArenas().stream()
        .mapToLong(PoolArenaMetric::numActiveNormalAllocations)
        .sum();
  }

  @Test
  void aFailureInTheMiddleIsAnInternalError() {
    resume.completeExceptionally(new IOException("cannot read the store"));
    ManagedChannel grpc =
        NettyChannelBuilder.forAddress("127.0.0.1", portNumber)
            .usePlaintext()
            .maxInboundMessageSize(response.length)
            .build();
    try {
      var kv = KVGrpc.newBlockingStub(grpc);
      RangeRequest request = RangeRequest.newBuilder().setLimit(1).build();
      var error = assertThrows(StatusRuntimeException.class, () -> kv.range(request));
      assertEquals(Status.Code.INTERNAL, error.getStatus().getCode());
    } finally {
      grpc.shutdownNow();
    }
  }
}
