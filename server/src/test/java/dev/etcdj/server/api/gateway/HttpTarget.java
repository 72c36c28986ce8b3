package dev.etcdj.server.api.gateway;

import dev.etcdj.server.fuzz.FuzzTarget;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.http.WebAccess;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandler;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// The pieces of an input are the reads of an HTTP/1.1 connection, or of a WebSocket. The routes
/// echo, because a member would execute the fuzzer's requests, and dial the URLs in them.
public final class HttpTarget implements FuzzTarget {
  private static final int MAX_BODY_BYTES = 1 << 10;
  private static final String UPGRADE =
      "GET /v3/%s HTTP/1.1\r\nHost: m\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
          + "Sec-WebSocket-Key: a2V5\r\nSec-WebSocket-Version: 13\r\n%s\r\n";

  private final Router router = new Router(new WebAccess(Set.of("http://page"), Set.of("m")));
  private final boolean webSocket;

  /// What a handler has thrown. The connection would only close.
  private Throwable failure;

  /// @param webSocket whether an input begins after the handshake
  public HttpTarget(boolean webSocket) {
    this.webSocket = webSocket;
    router.add("*", "/v3/", new Route.Streamed(HttpTarget::open));
    router.add(
        "GET",
        "/health",
        new Route.Buffered(0, _ -> CompletableFuture.completedFuture(HttpReply.empty(200))));
    router.add(
        "POST",
        "/echo",
        new Route.Buffered(
            MAX_BODY_BYTES,
            call -> {
              try {
                call.parameters("a");
              } catch (RuntimeException thrown) {
                failure = thrown;
              }
              return CompletableFuture.completedFuture(
                  HttpReply.of(200, "text/plain", call.body()));
            }));
  }

  @Override
  public List<byte[]> seeds() {
    // Each frame has its opcode, its length with the mask bit, a mask of zeros, and its content.
    Stream<String> frames =
        Stream.of(
            "\u0081\u0082\0\0\0\0{}\u0088\u0084\0\0\0\0\3\u00e8ok",
            "\1\u0081\0\0\0\0{\u0089\u0081\0\0\0\0p~~\u0080\u0081\0\0\0\0}\u008a\u0080\0\0\0\0",
            "\u0082\u00fe\0\u0080\0\0\0\0~~" + "x".repeat(128));
    Stream<String> requests =
        Stream.of(
            "GET /health HTTP/1.0\r\nHost: m:1\r\nOrigin: http://page\r\n\r\n",
            "GET http://u@m//v3/../v3?a HTTP/1.1\r\n\r\nOPTIONS * HTTP/1.1\nHost: [::1]\n\n",
            "POST /echo?a=%41&b HTTP/1.1\r\nHost: m\r\nContent-Length: 2\r\n"
                + "Expect: 100-continue\r\n\r\n~~{}",
            "POST /v3/w%61tch HTTP/1.1\r\nHost: m\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "2;a=b\r\n{}\r\n~~0\r\nA: b\r\n\r\n",
            UPGRADE.formatted("watch", "Sec-WebSocket-Protocol: Bearer, t\r\n"),
            UPGRADE.formatted("put", "Cookie: token=t\r\n") + "\u0081\u0082\0\0\0\0{}");
    return (webSocket ? frames : requests).map(FuzzTarget::bytes).toList();
  }

  @Override
  public void parse(byte[] input) {
    List<byte[]> reads = new ArrayList<>(FuzzTarget.split(input));
    if (webSocket) {
      reads.addFirst(
          FuzzTarget.bytes(UPGRADE.formatted(input.length % 2 == 0 ? "watch" : "put", "")));
    }
    failure = null;
    EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    channel.config().setAllocator(new UnpooledByteBufAllocator(false));
    HttpServerHandler.install(channel.pipeline().firstContext(), new HttpServerOptions(router, 0));
    channel.pipeline().addBefore("http-handler", "witness", new Witness());
    for (byte[] read : reads) {
      if (channel.isOpen()) {
        channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(read)).fireChannelReadComplete();
        channel.runPendingTasks();
      }
    }
    try {
      channel.finishAndReleaseAll();
    } catch (CorruptedFrameException malformed) {
      // Netty closes the channel first, which removes the witness.
    }
    if (failure != null) {
      throw new AssertionError(failure);
    }
  }

  /// Calls the last handler itself, because Netty gives a handler's exception to that same handler.
  private final class Witness extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
      ChannelHandlerContext last = context.pipeline().lastContext();
      ((ChannelInboundHandler) last.handler()).channelRead(last, message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!(cause instanceof CorruptedFrameException || cause instanceof IOException)) {
        failure = cause;
      }
      context.fireExceptionCaught(cause);
    }
  }

  /// Reads the head as [Gateway] does.
  private static Route.Body open(Route.HttpExchange exchange, HttpRequest head) {
    boolean unary = !new QueryStringDecoder(head.uri()).path().endsWith("/watch");
    return WebSocketExchange.isAskedFor(head)
        ? WebSocketExchange.open(exchange, head, MAX_BODY_BYTES, unary, s -> new Echo(s, head))
        : new Echo(exchange, head);
  }

  private static final class Echo implements Route.Body {
    private final Route.Exchange exchange;
    private Route.Answer answer;

    Echo(Route.Exchange exchange, HttpRequest head) {
      this.exchange = exchange;
      GatewayOrigin origin = new GatewayOrigin(head.headers(), exchange);
      origin.caller();
      origin.contentLength();
    }

    @Override
    public void content(HttpContent piece) {
      if (answer == null) {
        answer = exchange.begin(HttpReply.empty(200), () -> {});
      }
      ByteBuf content = piece.content();
      if (content.isReadable()) {
        answer.write(ByteBufUtil.getBytes(content));
      }
      if (piece instanceof LastHttpContent) {
        answer.end();
      } else {
        exchange.read();
      }
    }

    @Override
    public void aborted() {}
  }
}
