package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.call.ConnectionStreams;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a call sees whether its own client takes bytes, and ending a stalled call spares the
/// others on its connection, with and without the fast path.
///
/// Method: a real port, and a client that grants window to one stream at a time.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SendProgressTest {
  private static final int WINDOW_BYTES = 100;

  private final EventLoops loops = new EventLoops("test-progress", 1);
  private final Map<Integer, ConnectionStreams> started = new ConcurrentHashMap<>();

  @AfterEach
  void close() {
    loops.close();
  }

  private ServerCall.Listener<RangeRequest> serve(ServerCall<RangeRequest, RangeResponse> call) {
    ConnectionStreams streams = call.getAttributes().get(ConnectionAttributes.STREAMS);
    started.put(streams.newestId(), streams);
    call.sendHeaders(new Metadata());
    var value = KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[10_000]));
    call.sendMessage(RangeResponse.newBuilder().addKvs(value).build());
    call.close(Status.OK, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private long progress(int stream) throws Exception {
    return loops.group().submit(() -> started.get(stream).sendProgress(stream)).get();
  }

  private static void take(RawHttp2 client, int stream) throws IOException {
    client.write(RawHttp2.WINDOW_UPDATE, 0, stream, Ints.toByteArray(WINDOW_BYTES));
    client.flush();
    assertEquals(stream, client.await(RawHttp2.DATA).stream());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStalledStreamShowsNoProgressAndEndsAlone(boolean fastPath) throws Exception {
    var service =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(KVGrpc.getRangeMethod(), (call, _) -> serve(call))
            .build();
    try (ClientPort port = DirectCallsTest.open(loops, service, fastPath);
        RawHttp2 client = new FrameClient(port).frames) {
      client.write(RawHttp2.SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 0});
      client.call(1, "etcdserverpb.KV/Range");
      client.call(3, "etcdserverpb.KV/Range");
      take(client, 1);
      long stalled = progress(3);
      long slow = progress(1);
      take(client, 1);
      assertEquals(stalled, progress(3));
      assertNotEquals(slow, progress(1));

      // The client confirms the bytes that were ahead of the stalled stream, and then later ones.
      for (boolean wereAhead : new boolean[] {true, false}) {
        stalled = progress(3);
        client.write(RawHttp2.WINDOW_UPDATE, 0, 0, Ints.toByteArray(WINDOW_BYTES));
        take(client, 1);
        assertEquals(wereAhead, stalled != progress(3));
      }

      started.get(3).abort(3);
      assertEquals(3, client.await(RawHttp2.RST_STREAM).stream());
      take(client, 1);
      started.get(1).abort(1);
      assertNull(client.await(RawHttp2.RST_STREAM), "the last stream ends with its connection");
    }
  }
}
