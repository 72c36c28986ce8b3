package dev.etcdj.server.transport.port;

import static dev.etcdj.server.transport.port.FrameClient.grpc;
import static dev.etcdj.server.transport.port.FrameClient.http;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: one HTTP/2 connection serves gRPC and the HTTP routes at once, within bounded memory,
/// and the end of an HTTP request affects no other stream.
///
/// Method: a real port, frames written and read one by one. Source: RFC 9113; etcd 3.7 with TLS.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpStreamsTest {
  private final EventLoops loops = new EventLoops("test-streams", 1);
  private final RequestMemory memory = new RequestMemory(1 << 20);
  private final BlockingQueue<Route.Exchange> held = new LinkedBlockingQueue<>();
  private final BlockingQueue<Route.Exchange> aborted = new LinkedBlockingQueue<>();
  private final AtomicInteger scrapes = new AtomicInteger();
  private final CompletableFuture<Void> scraped = new CompletableFuture<>();
  private ClientPort port;
  private FrameClient client;

  @BeforeEach
  void open() throws IOException {
    Router router = new Router();
    router.add(
        "*",
        "/echo",
        new Route.Buffered(
            1 << 20,
            call ->
                CompletableFuture.completedFuture(HttpReply.of(200, "text/plain", call.body()))));
    router.add(
        "*",
        "/scrape",
        new Route.Buffered(
            9,
            call -> {
              scrapes.incrementAndGet();
              return scraped.thenApply(_ -> HttpReply.of(200, "text/plain", call.body()));
            }));
    router.add("*", "/hold", new Route.Streamed((exchange, _) -> hold(exchange)));
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(new HealthStatusManager().getHealthService().bindService()),
                router,
                List.of(),
                memory,
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 9, ConnectionCounts.NONE),
                1 << 20,
                GrpcConfig.DEFAULT));
    client = new FrameClient(port);
  }

  /// Reads only the first piece of the body, and leaves the response to the test.
  private Route.Body hold(Route.Exchange exchange) {
    held.add(exchange);
    return new Route.Body() {
      @Override
      public void content(HttpContent piece) {}

      @Override
      public void aborted() {
        aborted.add(exchange);
      }
    };
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    port.close();
    loops.close();
  }

  private void assertServesGrpc() throws Exception {
    assertEquals(
        "0",
        client
            .exchange(grpc("grpc.health.v1.Health/Check"), new byte[5])
            .headers
            .get("grpc-status"));
  }

  @Test
  void grpcIsServedInTheMiddleOfAnHttpRequest() throws Exception {
    assertServesGrpc();
    int stream = client.open(http("POST", "/echo").set("expect", "100-continue"), false);
    client.frames.write(RawHttp2.DATA, 0, stream, "{\"key\":".getBytes(UTF_8));
    assertServesGrpc();
    assertEquals(0, memory.bytes(), "the body was taken for a gRPC message");
    client.frames.write(RawHttp2.DATA, RawHttp2.END_STREAM, stream, "1}".getBytes(UTF_8));
    assertEquals("{\"key\":1}", client.await(stream).body.toString(UTF_8));
    assertEquals("200", client.await(stream).headers.get(":status"));
  }

  @Test
  void theResponseToHeadHasNoBody() throws Exception {
    FrameClient.Response response = client.await(client.open(http("HEAD", "/unknown"), true));
    assertEquals("404", response.headers.get(":status"));
    assertEquals(0, response.body.size());
  }

  @Test
  void aRequestWithoutAPathGetsStatus400() throws Exception {
    int stream = client.open(new DefaultHttp2Headers().method("GET"), true);
    assertEquals("400", client.await(stream).headers.get(":status"));
    assertServesGrpc();
  }

  @Test
  void eitherSideCanEndOneRequestAlone() throws Exception {
    int first = client.open(http("GET", "/hold"), true);
    int second = client.open(http("GET", "/hold"), true);
    client.frames.write(RawHttp2.RST_STREAM, 0, first, new byte[] {0, 0, 0, 8});
    client.frames.flush();
    assertEquals(held.take(), aborted.take());
    held.take().disconnect();
    assertEquals(Http2Error.CANCEL.code(), client.await(second).resetCode);
    assertServesGrpc();
  }

  @Test
  void aBodyGetsWindowOnlyWhenItIsRead() throws Exception {
    int stream = client.open(http("POST", "/hold"), false);
    for (int i = 0; i < 4; i++) {
      client.frames.write(RawHttp2.DATA, 0, stream, new byte[16_000]);
    }
    client.frames.write(RawHttp2.PING, 0, 0, new byte[8]);
    client.frames.flush();
    RawHttp2.Frame frame = client.frames.read();
    for (; frame.type() != RawHttp2.PING; frame = client.frames.read()) {
      assertEquals(0, frame.stream());
    }
    held.take().read();
    assertEquals(stream, client.frames.await(RawHttp2.WINDOW_UPDATE).stream());
  }

  @Test
  void requestsThatAdmissionDoesNotLimitTakeTurns() throws Exception {
    int last = 0;
    for (int i = 0; i < HttpStreams.MAX_BUFFERED_ROUTES + 10; i++) {
      last = client.open(http("POST", "/scrape"), false);
      client.frames.write(RawHttp2.DATA, RawHttp2.END_STREAM, last, "body".getBytes(UTF_8));
    }
    assertServesGrpc();
    assertEquals(HttpStreams.MAX_BUFFERED_ROUTES, scrapes.get());
    scraped.complete(null);
    assertEquals("body", client.await(last).body.toString(UTF_8));
  }

  @Test
  void memoryLimitsTheOpenRequestsAndOtherConnectionsAreStillServed() throws Exception {
    int last = 0;
    for (int i = 0; i < 1_000; i++) {
      last = client.open(http("GET", "/hold"), true);
    }
    assertEquals(Http2Error.REFUSED_STREAM.code(), client.await(last).resetCode);
    assertTrue(held.size() > 2 * HttpStreams.UNCOUNTED_STREAMS, held.size() + " are open");
    try (FrameClient probe = new FrameClient(port)) {
      assertEquals(
          "200", probe.await(probe.open(http("GET", "/echo"), true)).headers.get(":status"));
    }
    client.close();
    for (int i = 0; i < held.size(); i++) {
      aborted.take();
    }
    // The event loop may still be closing the last stream.
    assertEquals(0, loops.group().submit(memory::bytes).get());
  }
}
