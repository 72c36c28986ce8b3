package dev.etcdj.etcdctl.ui;

import dev.etcdj.etcdctl.console.Failure;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// The HTTP server of the page. It listens on 127.0.0.1 and serves one GET request a connection.
///
/// It uses Netty because the launcher puts this program on the boot class path, from which the
/// JDK's HTTP server is not visible.
final class UiServer implements AutoCloseable {
  private static final String ADDRESS = "127.0.0.1";

  /// Further connections are closed at once.
  private static final int MAX_CONNECTIONS = 128;

  /// Further requests for data get the status 503.
  static final int MAX_RUNNING_REQUESTS = 16;

  /// Has space for a prefix and a key of [KeyBrowser#MAX_NAME_BYTES] with every byte escaped.
  private static final int MAX_REQUEST_LINE_BYTES = 16 * 1024;

  /// A browser adds the cookies of every other program on localhost.
  private static final int MAX_HEADER_BYTES = 64 * 1024;

  /// A connection is closed at this age, whatever its state.
  private static final int MAX_CONNECTION_SECONDS = 120;

  private final RequestGuard guard = new RequestGuard();
  private final Map<String, UiResponse> files = PageFiles.load();
  private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);
  private final Semaphore running = new Semaphore(MAX_RUNNING_REQUESTS);
  private final Function<UiQuery, UiResponse> routes;
  private final EventLoopGroup loop;
  private final InetSocketAddress address;

  /// Starts to listen.
  ///
  /// @param port 0 for any free port
  /// @param routes serves the paths under `/api/`; it may block
  /// @throws Failure if the port cannot be used
  UiServer(int port, Function<UiQuery, UiResponse> routes) {
    this.routes = routes;
    loop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("ui-http", true), NioIoHandler.newFactory());
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childHandler(new Acceptor())
            .bind(ADDRESS, port)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      close();
      throw new Failure(
          Failure.ERROR,
          "cannot listen on " + ADDRESS + ":" + port + ": " + bound.cause().getMessage());
    }
    address = (InetSocketAddress) bound.channel().localAddress();
  }

  /// Returns the address to open in a browser, with the token.
  String url() {
    return "http://"
        + address.getHostString()
        + ":"
        + address.getPort()
        + "/#token="
        + guard.token();
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  private final class Acceptor extends ChannelInitializer<SocketChannel> {
    @Override
    protected void initChannel(SocketChannel channel) {
      if (!connections.tryAcquire()) {
        var _ = channel.close();
        return;
      }
      Future<?> expiry =
          channel
              .eventLoop()
              .schedule(() -> channel.close(), MAX_CONNECTION_SECONDS, TimeUnit.SECONDS);
      channel
          .closeFuture()
          .addListener(
              _ -> {
                expiry.cancel(false);
                connections.release();
              });
      HttpDecoderConfig limits =
          new HttpDecoderConfig()
              .setMaxInitialLineLength(MAX_REQUEST_LINE_BYTES)
              .setMaxHeaderSize(MAX_HEADER_BYTES);
      channel.pipeline().addLast(new HttpServerCodec(limits), new RequestHandler());
    }
  }

  /// Serves the first request of a connection. Bodies and further requests are dropped.
  private final class RequestHandler extends SimpleChannelInboundHandler<HttpRequest> {
    private boolean received;

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
      if (received) {
        return;
      }
      received = true;
      if (request.decoderResult().isFailure()) {
        refuse(context, HttpResponseStatus.BAD_REQUEST, "the request is malformed or too long");
      } else if (!RequestGuard.isLocal(request.headers())) {
        refuse(context, HttpResponseStatus.FORBIDDEN, "open this page as 127.0.0.1 or localhost");
      } else if (!request.method().equals(HttpMethod.GET)) {
        refuse(context, HttpResponseStatus.METHOD_NOT_ALLOWED, "this page is read-only");
      } else {
        serve(context, request);
      }
    }

    private void serve(ChannelHandlerContext context, HttpRequest request) {
      UiQuery query;
      try {
        QueryStringDecoder uri = new QueryStringDecoder(request.uri());
        query = new UiQuery(uri.rawPath(), uri.parameters());
      } catch (IllegalArgumentException e) {
        refuse(context, HttpResponseStatus.BAD_REQUEST, "the query is malformed");
        return;
      }
      // The files hold no data, and a browser requests them before the page has read the token.
      UiResponse file = files.get(query.path());
      if (file != null) {
        send(context, file);
      } else if (!guard.hasToken(request.headers())) {
        refuse(context, HttpResponseStatus.UNAUTHORIZED, "the token is missing or wrong");
      } else if (!running.tryAcquire()) {
        refuse(context, HttpResponseStatus.SERVICE_UNAVAILABLE, "too many requests are running");
      } else {
        Thread.ofVirtual().name("ui-request").start(() -> send(context, run(query)));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }

  private UiResponse run(UiQuery query) {
    try {
      return routes.apply(query);
    } catch (RuntimeException bug) {
      return UiResponse.error(HttpResponseStatus.INTERNAL_SERVER_ERROR, bug.toString());
    } finally {
      running.release();
    }
  }

  private static void refuse(
      ChannelHandlerContext context, HttpResponseStatus status, String text) {
    send(context, UiResponse.error(status, text));
  }

  private static void send(ChannelHandlerContext context, UiResponse response) {
    FullHttpResponse http =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            response.status(),
            Unpooled.wrappedBuffer(response.body().asReadOnlyByteBuffer()));
    http.headers()
        .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
        .setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().size())
        .set(HttpHeaderNames.ALLOW, HttpMethod.GET.name())
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    RequestGuard.protect(http.headers());
    context.writeAndFlush(http).addListener(ChannelFutureListener.CLOSE);
  }
}
