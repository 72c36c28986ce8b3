package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: a connection that sends masses of frames which cost us more than their sender is
/// ended, and one whose client merely changes its mind often is not.
///
/// Method: frames written by hand, until the connection ends. The allowance's clock is stopped,
/// because a busy machine may decode fewer frames a second than a connection is allowed.
@Timeout(60)
class FloodTest {
  private static final int MAX_FRAMES = 10_000_000;
  private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final byte[] CALL = RawHttp2.headersOf("etcdserverpb.Watch/Watch");
  private static final byte[] MALFORMED = Bytes.concat(CALL, new byte[] {0, 2, 't', 'e', 1, 'x'});
  // From HPACK's static table: GET, http and the path "/".
  private static final byte[] GET = {(byte) 0x82, (byte) 0x86, (byte) 0x84};
  private static final byte[] CANCEL = {0, 0, 0, 8};

  private final EventLoops loops = new EventLoops("test-flood", 1);
  private final AtomicInteger floods = new AtomicInteger();
  private ClientPort port;
  private int number;

  private enum Flood {
    RESETS,
    HTTP_RESETS,
    MALFORMED_HEADERS,
    CALLS_WITHOUT_REQUEST,
    PINGS,
    SETTINGS,
    EMPTY_DATA,
    WINDOW_UPDATES,
    PRIORITIES;

    void write(RawHttp2 client, int number) throws IOException {
      int stream = 2 * number + 3;
      switch (this) {
        case RESETS -> {
          client.write(RawHttp2.HEADERS, RawHttp2.END_HEADERS, stream, CALL);
          client.write(RawHttp2.RST_STREAM, 0, stream, CANCEL);
        }
        case HTTP_RESETS -> {
          client.write(RawHttp2.HEADERS, RawHttp2.END_HEADERS, stream, GET);
          client.write(RawHttp2.RST_STREAM, 0, stream, CANCEL);
        }
        case MALFORMED_HEADERS ->
            client.write(RawHttp2.HEADERS, RawHttp2.END_HEADERS, stream, MALFORMED);
        case CALLS_WITHOUT_REQUEST ->
            client.write(RawHttp2.HEADERS, RawHttp2.END_HEADERS, stream, CALL);
        case PINGS -> client.write(RawHttp2.PING, 0, 0, new byte[8]);
        case SETTINGS -> client.write(RawHttp2.SETTINGS, 0, 0, new byte[0]);
        case EMPTY_DATA -> client.write(RawHttp2.DATA, 0, 1, new byte[0]);
        case WINDOW_UPDATES -> client.write(RawHttp2.WINDOW_UPDATE, 0, 0, new byte[] {0, 0, 0, 1});
        case PRIORITIES -> client.write(2, 0, 1, new byte[5]);
      }
    }
  }

  @BeforeEach
  void open() throws IOException {
    ConnectionCounts counts =
        new ConnectionCounts() {
          @Override
          public void open(int change) {}

          @Override
          public void ended(End why) {
            if (why == End.FLOOD) {
              floods.incrementAndGet();
            }
          }
        };
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(new Watch().bindService()),
                new Router(),
                List.of(),
                new RequestMemory(64 << 20),
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 100, counts),
                1 << 20,
                GrpcConfig.DEFAULT,
                HOUR_NANOS,
                HOUR_NANOS,
                () -> 0));
    number = ((InetSocketAddress) port.addresses().getFirst()).getPort();
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  @ParameterizedTest
  @EnumSource
  void aFloodEndsItsConnection(Flood flood) throws Exception {
    try (RawHttp2 client = new RawHttp2(number)) {
      client.call(1, "etcdserverpb.Watch/Watch");
      client.message(1, new byte[0], false);
      client.flush();
      // Read all the time, so that the server can say why.
      RawHttp2.Frame[] end = new RawHttp2.Frame[1];
      Thread reader =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      end[0] = client.await(RawHttp2.GOAWAY);
                    } catch (IOException closed) {
                      // Seen below.
                    }
                  });
      int sent = 0;
      try {
        while (sent < MAX_FRAMES && reader.isAlive()) {
          flood.write(client, sent++);
        }
      } catch (SocketException closed) {
        // What was hoped for.
      }
      reader.join();
      assertTrue(sent < MAX_FRAMES, "all " + sent + " were taken");
      // A reset overtakes what the server said last when the client goes on sending.
      if (end[0] != null) {
        assertEquals(RawHttp2.ENHANCE_YOUR_CALM, end[0].goAwayCode(), end[0].goAwayText());
      }
    }
    aClientThatGivesUpThousandsOfWatchesIsServed();
  }

  @Test
  void aClientThatGivesUpThousandsOfWatchesIsServed() throws IOException {
    int floodsBefore = floods.get();
    try (RawHttp2 client = new RawHttp2(number)) {
      for (int stream = 1; stream < 10_000; stream += 2) {
        client.call(stream, "etcdserverpb.Watch/Watch");
        client.message(stream, new byte[0], false);
        client.write(RawHttp2.RST_STREAM, 0, stream, CANCEL);
      }
      client.call(10_001, "etcdserverpb.Watch/Watch");
      client.message(10_001, new byte[0], false);
      client.flush();
      RawHttp2.Frame answer;
      do {
        answer = client.await(RawHttp2.DATA);
        assertNotNull(answer, "the connection was ended");
      } while (answer.stream() != 10_001);
    }
    assertEquals(floodsBefore, floods.get());
  }

  private static final class Watch extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest value) {
          answer.onNext(WatchResponse.getDefaultInstance());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
