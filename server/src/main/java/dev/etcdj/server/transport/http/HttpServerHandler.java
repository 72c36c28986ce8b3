package dev.etcdj.server.transport.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.server.transport.call.ChannelTasks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves HTTP/1.1 on one connection, one request at a time: nothing is read while an answer is
/// outstanding, so pipelined requests wait in the socket and are answered in order. Each part of a
/// request is asked for; parts that were decoded early, out of the same bytes, wait in a queue that
/// one socket read bounds. (Netty's FlowControlHandler loses a request to read that is made while
/// it hands over a message.)
///
/// One instance per connection; everything but the reply hand-over runs on its event loop.
public final class HttpServerHandler extends ChannelInboundHandlerAdapter
    implements Route.HttpExchange {
  private static final Logger log = LoggerFactory.getLogger(HttpServerHandler.class);
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final int MAX_HEADER_BYTES = 64 << 10;
  private static final int MAX_PIECE_BYTES = 64 << 10;
  private static final long LINGER_MILLIS = 500;
  private static final byte[] CRLF = {'\r', '\n'};

  /// An event for a connection that is to close once the request in hand is answered.
  public enum Drain {
    INSTANCE
  }

  private enum State {
    /// Waits for the head of a request, or for more of its body.
    READING,
    /// A request is being worked on and nothing is expected from the client.
    ANSWERING,
    /// Answered before the client had said everything, which is thrown away now. Closing at once
    /// would reset the connection, and the client might lose the answer.
    LINGERING,
    /// The connection belongs to something else.
    TAKEN_OVER
  }

  private final HttpServerOptions options;

  /// Null on an HTTP/2 stream, which has no decoder.
  private final @Nullable HttpHeads heads;

  private ChannelHandlerContext ctx;
  private State state = State.READING;
  private boolean keepAlive;
  private boolean bodyComplete = true;
  private boolean knowsChunks;
  // On every answer to the request: names and values in turn.
  private List<String> headers = List.of();
  // The answer has begun and goes out in parts.
  private boolean streaming;
  // Something was asked for and has not come: only then is the client late.
  private boolean reading;
  private final Deque<HttpObject> early = new ArrayDeque<>();
  private boolean delivering;
  private Route.@Nullable Body body;

  @SuppressWarnings("NullAway.Init") // ctx is set when the handler is added
  private HttpServerHandler(HttpServerOptions options, @Nullable HttpHeads heads) {
    this.heads = heads;
    this.options = options;
  }

  /// Puts an HTTP/1.1 server behind the handler of `after`. The channel is read on demand from
  /// here on.
  public static void install(ChannelHandlerContext after, HttpServerOptions options) {
    HttpHeads heads = new HttpHeads(after, options.memory());
    install(after, options, heads);
    after
        .pipeline()
        .addAfter(after.name(), "http-codec", new HttpServerCodec(decoderConfig(heads)))
        .addAfter(after.name(), "http-heads", heads);
  }

  /// As [#install], for a channel that reads and writes [HttpObject]s.
  public static void installWithoutCodec(ChannelHandlerContext after, HttpServerOptions options) {
    install(after, options, null);
  }

  private static void install(
      ChannelHandlerContext after, HttpServerOptions options, @Nullable HttpHeads heads) {
    ChannelPipeline pipeline = after.pipeline();
    after.channel().config().setAutoRead(false);
    String previous = after.name();
    pipeline.addAfter(previous, "http-handler", new HttpServerHandler(options, heads));
    if (options.idleNanos() > 0) {
      // It stands before TLS, so that the bytes of a slow handshake count as progress.
      pipeline.addFirst(
          "http-idle", new IdleStateHandler(options.idleNanos(), 0, 0, TimeUnit.NANOSECONDS));
    }
  }

  /// Like Go, it takes a bare LF in the head, which scripts with `nc` send, and a Content-Length
  /// that is repeated with the same value.
  private static HttpDecoderConfig decoderConfig(HttpHeads heads) {
    return new HttpDecoderConfig()
        .setHeadersFactory(heads)
        .setTrailersFactory(heads)
        .setMaxInitialLineLength(MAX_LINE_BYTES)
        .setMaxHeaderSize(MAX_HEADER_BYTES)
        .setMaxChunkSize(MAX_PIECE_BYTES)
        .setStrictLineParsing(false)
        .setAllowDuplicateContentLengths(true);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    ctx = context;
    if (context.channel().isActive()) {
      requestRead();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    requestRead();
    context.fireChannelActive();
  }

  private void requestRead() {
    reading = true;
    if (early.isEmpty()) {
      ctx.read();
    } else {
      deliver();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (heads != null) {
      heads.decoded((HttpObject) message);
    }
    early.add((HttpObject) message);
    deliver();
  }

  /// Hands over parts as long as they are asked for; asking again from within goes on here.
  private void deliver() {
    if (delivering) {
      return;
    }
    delivering = true;
    while (reading && !early.isEmpty()) {
      reading = false;
      HttpObject part = early.remove();
      try {
        part(part);
      } finally {
        ReferenceCountUtil.release(part);
      }
    }
    delivering = false;
    if (heads != null && early.isEmpty()) {
      heads.taken();
    }
    if (reading) {
      ctx.read();
    }
  }

  private void part(HttpObject part) {
    if (state == State.LINGERING) {
      requestRead();
      return;
    }
    if (part.decoderResult().isFailure()) {
      if (streaming) {
        ctx.close();
        return;
      }
      keepAlive = false;
      if (body != null) {
        // It may hold a permit or memory, and gets no further piece.
        body.aborted();
      }
      answer(
          part.decoderResult().cause() instanceof TooLongHttpHeaderException
              ? HttpReply.error(431, "431 Request Header Fields Too Large")
              : HttpReply.error(400, "400 Bad Request"));
      return;
    }
    if (part instanceof HttpRequest head) {
      begin(head);
    }
    if (part instanceof HttpContent piece) {
      content(piece);
    }
  }

  private void begin(HttpRequest head) {
    ConnectionLimit.hasAsked(ctx.channel());
    keepAlive = HttpUtil.isKeepAlive(head);
    knowsChunks = head.protocolVersion().compareTo(HttpVersion.HTTP_1_1) >= 0;
    bodyComplete = false;
    if (HttpUtil.is100ContinueExpected(head)) {
      ctx.writeAndFlush(
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    RequestTarget.toOriginForm(head);
    HttpReply decided = decidedBeforeRouting(head);
    if (decided == null) {
      decided = RequestTarget.refusalOrRedirect(head, options.router());
    }
    if (decided != null) {
      body = discardThen(decided);
      requestRead();
      return;
    }
    switch (route(head, options)) {
      case Router.UnknownPath unknown -> body = discardThen(HttpReply.notFound());
      case Router.WrongMethod wrong ->
          body = discardThen(HttpReply.methodNotAllowed(wrong.allowed()));
      case Router.Found(Route.Buffered route) -> {
        allowHalfClosure(true);
        body = collectThen(head, route.maxBodyBytes(), route.handler());
      }
      case Router.Found(Route.Streamed route) -> body = route.opener().open(this, head);
    }
    // The codec hands over the body, or its empty end, as a message of its own.
    if (state != State.TAKEN_OVER) {
      requestRead();
    }
  }

  /// Finds the route of a request.
  public static Router.Match route(HttpRequest head, HttpServerOptions options) {
    return options.router().match(head.method().name(), pathOf(head.uri()));
  }

  /// A client such as `nc` closes its side after the request and still waits for the response. For
  /// a streamed request the same event means that the client has left.
  private void allowHalfClosure(boolean allowed) {
    ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, allowed);
  }

  /// What a web page is told before its path is looked at, or null.
  private @Nullable HttpReply decidedBeforeRouting(HttpRequest head) {
    WebAccess access = options.router().access();
    headers = List.of();
    if (access == null) {
      return null;
    }
    // The parent of an HTTP/2 stream is its connection; that of a connection is the listener.
    Channel parent = ctx.channel().parent();
    Channel connection = parent == null || parent instanceof ServerChannel ? ctx.channel() : parent;
    boolean encrypted = connection.pipeline().get(SslHandler.class) != null;
    HttpReply refusal = encrypted ? null : access.refusal(head.headers().get(HttpHeaderNames.HOST));
    if (refusal != null) {
      return refusal;
    }
    headers = access.headers(head.headers().get(HttpHeaderNames.ORIGIN));
    return head.method().equals(HttpMethod.OPTIONS) ? HttpReply.empty(200) : null;
  }

  private void content(HttpContent piece) {
    bodyComplete = piece instanceof LastHttpContent;
    if (body != null && state != State.TAKEN_OVER) {
      if (bodyComplete) {
        state = State.ANSWERING;
      }
      body.content(piece);
    }
  }

  private static String pathOf(String uri) {
    try {
      return new QueryStringDecoder(uri).path();
    } catch (IllegalArgumentException malformed) {
      return uri;
    }
  }

  @Override
  public void read() {
    if (ctx.executor().inEventLoop()) {
      requestRead();
    } else {
      executeOnLoop(this::requestRead);
    }
  }

  @Override
  public void reply(HttpReply reply, Runnable sent) {
    if (ctx.executor().inEventLoop()) {
      answer(reply, sent);
    } else {
      executeOnLoop(() -> answer(reply, sent));
    }
  }

  private void executeOnLoop(Runnable task) {
    try {
      ChannelTasks.execute(ctx.channel(), task);
    } catch (RejectedExecutionException portClosed) {
      // The connection has ended with its loop.
    }
  }

  @Override
  public Route.Answer begin(HttpReply head, Runnable room) {
    HttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(head.status()));
    addHeaders(head, response);
    // Who does not know chunks takes the end of the connection for the end of the answer.
    keepAlive &= knowsChunks;
    if (knowsChunks) {
      HttpUtil.setTransferEncodingChunked(response, true);
    }
    if (!keepAlive) {
      response.headers().set(HttpHeaderNames.CONNECTION, "close");
    }
    ctx.write(response).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    streaming = true;
    return new Parts(room);
  }

  @Override
  public void awaitEnd() {
    if (early.isEmpty()) {
      ctx.read();
    }
  }

  @Override
  public void disconnect() {
    ConnectionLimit.end(ctx.channel(), ConnectionCounts.End.UNREAD);
  }

  @Override
  public SocketAddress client() {
    return ctx.channel().remoteAddress();
  }

  @Override
  public Route.Body discardThen(HttpReply reply) {
    return new DiscardedBody(this, () -> reply(reply));
  }

  @Override
  public Route.Body collectThen(HttpRequest head, int maxBytes, Route.Handler handler) {
    CollectedBody collected =
        new CollectedBody(
            this, ctx.channel().remoteAddress(), head, pathOf(head.uri()), maxBytes, handler);
    return maxBytes == 0 ? new DiscardedBody(this, collected::call) : collected;
  }

  @Override
  public ChannelHandlerContext takeOver() {
    state = State.TAKEN_OVER;
    reading = false;
    if (ctx.pipeline().get("http-idle") != null) {
      ctx.pipeline().remove("http-idle");
    }
    if (heads != null) {
      ctx.pipeline().remove(heads);
    }
    return ctx;
  }

  private void answer(HttpReply reply) {
    answer(reply, () -> {});
  }

  private void answer(HttpReply reply, Runnable sent) {
    if (streaming) {
      // Half an answer has gone out: only the connection's end tells that no more comes.
      ctx.close();
      return;
    }
    boolean close = reply.close() || !keepAlive || !bodyComplete;
    ByteBuf bytes = Unpooled.wrappedBuffer(reply.body());
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(reply.status()), bytes);
    addHeaders(reply, response);
    if (reply.status() != 204) {
      response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, reply.body().length);
    }
    if (close) {
      response.headers().set(HttpHeaderNames.CONNECTION, "close");
    }
    ChannelFuture written = ctx.writeAndFlush(response);
    written.addListener(_ -> sent.run());
    finish(written, close);
  }

  /// The answer is complete; `written` is its last part.
  private void finish(ChannelFuture written, boolean close) {
    written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    body = null;
    streaming = false;
    allowHalfClosure(false);
    if (close && !bodyComplete) {
      state = State.LINGERING;
      written.addListener(this::linger);
      requestRead();
    } else if (close) {
      state = State.ANSWERING;
      written.addListener(_ -> ctx.close());
    } else {
      state = State.READING;
      if (ctx.channel().isWritable()) {
        requestRead();
      } else {
        // Otherwise the answers to a client that sends requests and does not read would pile up.
        written.addListener(_ -> requestRead());
      }
    }
  }

  private void linger(Future<? super Void> written) {
    if (written.isSuccess() && ctx.channel() instanceof DuplexChannel channel) {
      channel.shutdownOutput();
      ctx.executor().schedule(() -> ctx.close(), LINGER_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      ctx.close();
    }
  }

  private void addHeaders(HttpReply reply, HttpResponse response) {
    add(headers, response);
    add(reply.headers(), response);
    if (!reply.contentType().isEmpty()) {
      response.headers().set(HttpHeaderNames.CONTENT_TYPE, reply.contentType());
    }
  }

  private static void add(List<String> namesAndValues, HttpResponse response) {
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      response.headers().add(namesAndValues.get(i), namesAndValues.get(i + 1));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      if (reading && state == State.READING && !streaming) {
        ConnectionLimit.end(context.channel(), ConnectionCounts.End.SILENT);
      }
    } else if (event == ChannelInputShutdownEvent.INSTANCE) {
      keepAlive = false;
      if (state != State.ANSWERING) {
        context.close();
      }
    } else if (event == Drain.INSTANCE) {
      keepAlive = false;
      if (state == State.READING && bodyComplete) {
        context.close();
      }
    } else {
      context.fireUserEventTriggered(event);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    early.forEach(ReferenceCountUtil::release);
    early.clear();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    Route.Body unfinished = body;
    body = null;
    if (unfinished != null && state != State.TAKEN_OVER) {
      unfinished.aborted();
    }
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (state == State.TAKEN_OVER) {
      context.fireExceptionCaught(cause);
      return;
    }
    log.debug("closing an HTTP connection: {}", cause.toString());
    context.close();
  }

  /// An answer in parts.
  private final class Parts implements Route.Answer {
    private final Runnable room;
    private int unsentBytes;

    /// What is missing of the chunk that [#beginUnit] has begun.
    private long chunkBytesLeft;

    Parts(Runnable room) {
      this.room = room;
    }

    /// Netty makes a chunk of each part, so the bytes of a longer chunk bypass its encoder.
    /// HTTP/1.0 and HTTP/2 have no chunks.
    @Override
    public void beginUnit(long bytes) {
      if (knowsChunks && ctx.pipeline().context(HttpServerCodec.class) != null) {
        chunkBytesLeft = bytes;
        writeEncoded(Unpooled.copiedBuffer(Long.toHexString(bytes) + "\r\n", US_ASCII))
            .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      }
    }

    private ChannelFuture writeEncoded(ByteBuf bytes) {
      ChannelHandlerContext codec = ctx.pipeline().context(HttpServerCodec.class);
      // The pipeline of a closed connection is empty, and fails the write.
      return (codec == null ? ctx : codec).write(bytes);
    }

    private ChannelFuture writePart(byte[] part) {
      if (chunkBytesLeft == 0) {
        return ctx.write(new DefaultHttpContent(Unpooled.wrappedBuffer(part)));
      }
      chunkBytesLeft -= part.length;
      return writeEncoded(
          chunkBytesLeft == 0 ? Unpooled.wrappedBuffer(part, CRLF) : Unpooled.wrappedBuffer(part));
    }

    @Override
    public void write(byte[] part) {
      unsentBytes += part.length;
      ChannelFuture written = writePart(part);
      ctx.flush();
      written
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE)
          .addListener(
              _ -> {
                unsentBytes -= part.length;
                room.run();
              });
    }

    @Override
    public int unsentBytes() {
      return unsentBytes;
    }

    @Override
    public void end() {
      ChannelFuture written = ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
      finish(written, !keepAlive || !bodyComplete);
    }

    @Override
    public void abort() {
      ctx.close();
    }
  }
}
