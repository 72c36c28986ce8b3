package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.testkit.RawHttp2;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a connection on which nobody is, or that pings without need, ends as it does with
/// etcd (LIM-4, LIM-5, LIM-6); one that never says what it speaks ends soon.
///
/// Method: frames written by hand. What etcd does was seen on a real 3.7.1 with the same flags.
@Timeout(60)
class GrpcLimitsTest {
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  private final EventLoops loops = new EventLoops("test-keepalive", 1);
  private final BlockingQueue<ConnectionCounts.End> ended = new LinkedBlockingQueue<>();
  private ClientPort port;

  private int serve(GrpcConfig grpc, long firstBytesNanos) throws IOException {
    ConnectionCounts counts =
        new ConnectionCounts() {
          @Override
          public void open(int change) {}

          @Override
          public void ended(End why) {
            ended.add(why);
          }
        };
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(), new Router(), List.of(), new RequestMemory(64 << 20), true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 100, counts),
                1 << 20,
                grpc,
                firstBytesNanos,
                HOUR,
                System::nanoTime));
    return ((InetSocketAddress) port.addresses().getFirst()).getPort();
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  /// 0 stands for gRPC's own five minutes.
  @ParameterizedTest
  @ValueSource(longs = {0, 5_000})
  void tooManyPings(long minMillis) throws IOException {
    int number = serve(new GrpcConfig(minMillis * MILLI, 0, 0, 100), HOUR);
    try (RawHttp2 client = new RawHttp2(number)) {
      for (int stream = 1; stream <= 3; stream += 2) {
        client.call(stream, "no.Such/Method");
        client.message(stream, new byte[0], true);
        client.flush();
        assertNotNull(client.await(RawHttp2.HEADERS));
        for (int i = 0; i < 3; i++) {
          assertTrue(pings(client), "ping " + i + " after a response");
        }
      }
      client.write(RawHttp2.PING, 0, 0, new byte[8]);
      client.flush();
      RawHttp2.Frame end = client.await(RawHttp2.GOAWAY);
      assertNotNull(end);
      assertEquals(RawHttp2.ENHANCE_YOUR_CALM, end.goAwayCode());
      assertEquals("too_many_pings", end.goAwayText());
      assertNull(client.await(RawHttp2.GOAWAY), "the connection stays open");
    }
  }

  private static boolean pings(RawHttp2 client) throws IOException {
    client.write(RawHttp2.PING, 0, 0, new byte[8]);
    client.flush();
    return client.await(RawHttp2.PING) != null;
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aClientThatAnswersNoPingIsGone() throws IOException {
    int number = serve(new GrpcConfig(0, 50 * MILLI, 50 * MILLI, 100), HOUR);
    try (RawHttp2 client = new RawHttp2(number)) {
      client.flush();
      assertNotNull(client.await(RawHttp2.PING));
      assertNull(client.await(RawHttp2.RST_STREAM), "the connection stays open");
    }
  }

  @Test
  void thePortDelaysTheAcknowledgementOfABdpPing() throws IOException {
    byte[] payload = ByteBuffer.allocate(Long.BYTES).putLong(BdpPings.PAYLOAD).array();
    try (RawHttp2 client = new RawHttp2(serve(GrpcConfig.DEFAULT, HOUR))) {
      client.flush();
      assertNotNull(client.await(RawHttp2.SETTINGS));
      long sent = System.nanoTime();
      client.write(RawHttp2.PING, 0, 0, payload);
      client.flush();
      assertArrayEquals(payload, client.await(RawHttp2.PING).payload());
      assertTrue(System.nanoTime() - sent >= BdpPings.MAX_DELAY_MILLIS * MILLI);
    }
  }

  @Test
  void streamsAreBoundedAsConfigured() throws IOException {
    int number = serve(new GrpcConfig(0, 0, 0, 2), HOUR);
    try (RawHttp2 client = new RawHttp2(number)) {
      client.flush();
      RawHttp2.Frame settings = client.await(RawHttp2.SETTINGS);
      assertNotNull(settings);
      // SETTINGS_MAX_CONCURRENT_STREAMS is number 3.
      String pairs = new String(settings.payload(), StandardCharsets.ISO_8859_1);
      assertTrue(pairs.contains("\0\3\0\0\0\2"));
    }
  }

  @Test
  void whoDoesNotKnowTheLimitYetIsServed() throws IOException {
    int number = serve(new GrpcConfig(0, 0, 0, 2), HOUR);
    try (RawHttp2 client = new RawHttp2(number)) {
      for (int stream = 1; stream < 10; stream += 2) {
        client.call(stream, "etcdserverpb.KV/Range");
      }
      for (int stream = 1; stream < 10; stream += 2) {
        client.message(stream, new byte[0], true);
      }
      client.flush();
      for (int i = 0; i < 5; i++) {
        assertNotNull(client.await(RawHttp2.HEADERS), "the connection was ended");
      }
    }
  }

  @Test
  void anAnsweredCallLeavesNothingOpen() throws IOException {
    int number = serve(GrpcConfig.DEFAULT, HOUR);
    try (RawHttp2 client = new RawHttp2(number)) {
      // The client does not say that it has finished.
      client.call(1, "etcdserverpb.KV/Nope");
      client.flush();
      RawHttp2.Frame answer = client.await(RawHttp2.HEADERS);
      assertNotNull(answer);
      assertEquals(RawHttp2.END_STREAM, answer.flags() & RawHttp2.END_STREAM);
      RawHttp2.Frame reset = client.await(RawHttp2.RST_STREAM);
      assertNotNull(reset);
      assertArrayEquals(new byte[4], reset.payload(), "a reset for an error");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "GE", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"})
  void whoDoesNotSayWhatItSpeaksIsClosed(String begin) throws Exception {
    int number = serve(GrpcConfig.DEFAULT, 100 * MILLI);
    try (Socket socket = new Socket("127.0.0.1", number)) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(begin.getBytes(StandardCharsets.US_ASCII));
      assertEquals(-1, socket.getInputStream().read());
      assertEquals(ConnectionCounts.End.SILENT, ended.take());
    }
  }
}
