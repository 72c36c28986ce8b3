package dev.etcdj.server.transport.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the forms of HTTP/1 that clients, proxies and scripts send are served. Method: raw
/// requests on a socket. Expectation: what etcd 3.7.1 answers to the same bytes.
final class HttpServerHandlerTest {
  private static final String HOST = "Host: here\r\n";
  private static final String LAST = "GET /version HTTP/1.0\r\n" + HOST + "\r\n";

  private final EventLoops loops = new EventLoops("test-http", 1);
  private final CompletableFuture<HttpReply> afterHalfClose = new CompletableFuture<>();
  private Listener listener;

  @BeforeEach
  void listen() throws IOException {
    Route.Handler echo =
        call ->
            CompletableFuture.completedFuture(
                HttpReply.json(200, "[" + new String(call.body(), ISO_8859_1) + "]"));
    Router router = new Router(new WebAccess(Set.of("*"), Set.of("here")));
    router.add("GET", "/version", new Route.Buffered(0, echo));
    router.add("*", "/v3/", new Route.Buffered(4, echo));
    router.add("GET", "/slow", new Route.Buffered(0, _ -> afterHalfClose));
    ConnectionCounts uncounted =
        new ConnectionCounts() {
          @Override
          public void open(int change) {}

          @Override
          public void ended(End why) {}
        };
    listener =
        Listener.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))).getFirst(),
            new ConnectionLimit("test", 16, uncounted),
            ctx -> {
              HttpServerHandler.install(ctx, new HttpServerOptions(router, 0));
              ctx.pipeline().addFirst(new HalfCloseSignal());
            });
  }

  private final class HalfCloseSignal extends ChannelInboundHandlerAdapter {
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      ctx.fireUserEventTriggered(event);
      if (event == ChannelInputShutdownEvent.INSTANCE) {
        afterHalfClose.complete(HttpReply.empty(200));
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      ctx.fireChannelReadComplete();
      // Epoll reports the end of the input by itself. NIO does so only while it reads.
      ctx.read();
    }
  }

  @AfterEach
  void close() {
    listener.close();
    loops.close();
  }

  private String exchange(String requests) throws IOException {
    return exchange(requests, false);
  }

  /// Sends `requests` and reads until the server closes the connection.
  private String exchange(String requests, boolean halfClose) throws IOException {
    InetSocketAddress address = (InetSocketAddress) listener.address();
    try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(requests.getBytes(ISO_8859_1));
      if (halfClose) {
        socket.shutdownOutput();
      }
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private static List<String> statuses(String responses) {
    return Pattern.compile("HTTP/1.1 (\\d+)")
        .matcher(responses)
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  @Test
  void aBodyThatTheRouteDoesNotReadIsDiscardedAndTheConnectionStaysOpen() throws IOException {
    String get = "GET /version HTTP/1.1\r\n" + HOST;
    String responses =
        exchange(
            (get + "Content-Length: 2\r\n\r\n{}")
                + (get + "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
                + (get + "Content-Length: 100000\r\n\r\n" + "x".repeat(100_000))
                + LAST);
    assertEquals(List.of("200", "200", "200", "200"), statuses(responses));
    assertFalse(responses.contains("[{}]"), responses);
  }

  @Test
  void aBodyThatTheRouteReadsIsBounded() throws IOException {
    String get = "GET /v3/x HTTP/1.0\r\n" + HOST;
    assertTrue(exchange(get + "Content-Length: 4\r\n\r\n1234").endsWith("[1234]"));
    assertEquals(List.of("413"), statuses(exchange(get + "Content-Length: 5\r\n\r\n12345")));
  }

  @Test
  void aBareLineFeedEndsALineOfTheHeadButNoChunkSize() throws IOException {
    assertEquals(List.of("200"), statuses(exchange("GET /version HTTP/1.0\nHost: here\n\n")));
    String chunked = "POST /v3/x HTTP/1.1\r\n" + HOST + "Transfer-Encoding: chunked\r\n\r\n";
    assertEquals(List.of("400"), statuses(exchange(chunked + "2\n{}\r\n0\r\n\r\n" + LAST)));
  }

  @Test
  void contentLengthMayBeRepeatedWithTheSameValue() throws IOException {
    String post = "POST /v3/x HTTP/1.1\r\n" + HOST + "Connection: close\r\nContent-Length: 2\r\n";
    assertTrue(exchange(post + "Content-Length: 2\r\n\r\n{}").endsWith("[{}]"));
    assertEquals(List.of("400"), statuses(exchange(post + "Content-Length: 3\r\n\r\n{}")));
  }

  @Test
  void anAbsoluteTargetNamesPathAndHost() throws IOException {
    assertEquals(
        List.of("200"), statuses(exchange("GET http://here:2379/version?a HTTP/1.0\r\n\r\n")));
    assertEquals(
        List.of("421"),
        statuses(exchange("GET http://there/version HTTP/1.0\r\n" + HOST + "\r\n")));
  }

  @ParameterizedTest
  @CsvSource({
    "GET //version, /version",
    "GET /a/../version?x=1, /version?x=1",
    "GET /./v3//, /v3/",
    "GET /v3, /v3/",
    "GET /.., /",
    "GET /./\\there, /%5Cthere",
    "POST //v3//kv/range, /v3/kv/range"
  })
  void anUncleanPathIsRedirected(String request, String location) throws IOException {
    String response = exchange(request + " HTTP/1.0\r\n" + HOST + "\r\n");
    assertEquals(List.of("307"), statuses(response));
    assertTrue(response.contains("\r\nLocation: " + location + "\r\n"), response);
  }

  @Test
  void aClientThatClosesItsSideStillGetsTheResponse() throws IOException {
    assertEquals(
        List.of("200"), statuses(exchange("GET /slow HTTP/1.1\r\n" + HOST + "\r\n", true)));
  }

  @ParameterizedTest
  @CsvSource({"/v3/%zz", "/v3/kv%", "/version%4", "//%"})
  void aMalformedEscapeInThePathGetsStatus400(String path) throws IOException {
    assertEquals(
        List.of("400"), statuses(exchange("GET " + path + " HTTP/1.1\r\n" + HOST + "\r\n")));
  }

  @Test
  void headersBeyondTheLimitGetStatus431() throws IOException {
    String cookie = "Cookie: " + "x".repeat(66_000) + "\r\n";
    assertEquals(List.of("431"), statuses(exchange("GET /version HTTP/1.1\r\n" + cookie + "\r\n")));
  }
}
