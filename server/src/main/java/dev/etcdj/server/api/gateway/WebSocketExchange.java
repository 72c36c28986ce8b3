package dev.etcdj.server.api.gateway;

import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A WebSocket in the place of a request and its answer, for web pages, which cannot send a body
/// while they read one: each message of the page is a piece of the body, each line of the answer is
/// a message to the page. Lives on the event loop of its connection.
final class WebSocketExchange extends ChannelInboundHandlerAdapter implements Route.Exchange {
  private static final String BEARER = "Bearer";
  private static final String VERSION = "13";
  private static final int FINAL_TEXT_FRAME = 0x81;

  /// See RFC 6455, section 1.3.
  private static final String GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

  private final ChannelHandlerContext http;
  private final boolean oneMessage;
  private Route.@Nullable Body body;
  private @Nullable ChannelHandlerContext ctx;

  /// Whether the rest of a frame waits in the socket for memory.
  private boolean paused;

  /// What is missing of the frame that is being sent in parts. No other frame may be sent
  /// meanwhile.
  private long frameBytesLeft;

  private @Nullable Runnable afterFrame;

  private WebSocketExchange(ChannelHandlerContext http, boolean oneMessage) {
    this.http = http;
    this.oneMessage = oneMessage;
  }

  static boolean isAskedFor(HttpRequest head) {
    return head.headers().containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
  }

  /// Makes a WebSocket of the connection that `head` came in on.
  ///
  /// @param oneMessage whether the first message is the whole body
  /// @param opener serves what comes
  static Route.Body open(
      Route.HttpExchange exchange,
      HttpRequest head,
      int maxBytes,
      boolean oneMessage,
      Function<Route.Exchange, Route.Body> opener) {
    String key = head.headers().get(HttpHeaderNames.SEC_WEBSOCKET_KEY);
    if (key == null || !VERSION.equals(head.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
      return exchange.discardThen(
          HttpReply.error(400, "Bad Request").with("Sec-WebSocket-Version", VERSION));
    }
    HttpResponse accepted = accepted(head.headers(), key);
    ChannelHandlerContext http = exchange.takeOver();
    WebSocketExchange socket = new WebSocketExchange(http, oneMessage);
    ChannelPipeline pipeline = http.pipeline();
    http.writeAndFlush(accepted).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    pipeline.replace(http.handler(), "web-socket", socket);
    String codec = pipeline.context(HttpServerCodec.class).name();
    pipeline.addAfter(codec, "web-socket-encoder", new WebSocket13FrameEncoder(false));
    pipeline.addAfter(codec, "web-socket-decoder", socket.new FrameDecoder(maxBytes));
    pipeline.remove(codec);
    socket.body = opener.apply(socket);
    socket.read();
    return new Nothing();
  }

  /// The answer that makes a WebSocket of the connection (RFC 6455, section 4.2.2).
  private static HttpResponse accepted(HttpHeaders request, String key) {
    HttpResponse response =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.SWITCHING_PROTOCOLS);
    response
        .headers()
        .set(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET)
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE)
        .set(HttpHeaderNames.SEC_WEBSOCKET_ACCEPT, acceptance(key));
    if (takeToken(request)) {
      response.headers().set(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, BEARER);
    }
    return response;
  }

  private static String acceptance(String key) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-1").digest((key + GUID).getBytes(StandardCharsets.UTF_8));
      return Base64.getEncoder().encodeToString(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }

  /// A page cannot set headers: its token comes as the second protocol that it asks for, or as a
  /// cookie.
  ///
  /// @return whether it came as a protocol
  private static boolean takeToken(HttpHeaders headers) {
    String protocols = headers.get(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, "");
    int comma = protocols.indexOf(',');
    if (comma > 0 && protocols.substring(0, comma).trim().equals(BEARER)) {
      headers.set(
          HttpHeaderNames.AUTHORIZATION, BEARER + " " + protocols.substring(comma + 1).trim());
      return true;
    }
    for (Cookie cookie : ServerCookieDecoder.LAX.decode(headers.get(HttpHeaderNames.COOKIE, ""))) {
      if (cookie.name().equals("token")) {
        headers.set(HttpHeaderNames.AUTHORIZATION, BEARER + " " + cookie.value());
      }
    }
    return false;
  }

  // ---- from the page ----------------------------------------------------------------------------

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    ctx = context;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      switch (message) {
        // The next frame is read once the pong is sent, so that pongs do not pile up.
        case PingWebSocketFrame ping -> {
          var pong =
              new PongWebSocketFrame(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(ping.content())));
          betweenFrames(() -> context.writeAndFlush(pong).addListener(_ -> context.read()));
        }
        // The client does not want the rest of the frame that is being sent.
        case CloseWebSocketFrame _ when frameBytesLeft > 0 -> context.close();
        case CloseWebSocketFrame close ->
            context.writeAndFlush(close.retain()).addListener(ChannelFutureListener.CLOSE);
        case PongWebSocketFrame _ -> context.read();
        case WebSocketFrame frame -> content(frame.content(), frame.isFinalFragment());
        // The end of the request that became the socket.
        default -> context.read();
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /// Of several pings that wait, only the last gets a pong (RFC 6455, section 5.5.3).
  private void betweenFrames(Runnable control) {
    if (frameBytesLeft == 0) {
      control.run();
    } else {
      afterFrame = control;
    }
  }

  /// Netty collects a whole frame before it hands it on, so the call has to pay for it meanwhile.
  private final class FrameDecoder extends WebSocket13FrameDecoder {
    private boolean readHadFrame;

    FrameDecoder(int maxBytes) {
      super(true, false, maxBytes);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
        throws Exception {
      if (body == null) {
        in.skipBytes(in.readableBytes());
        return;
      }
      super.decode(context, in, out);
      readHadFrame |= !out.isEmpty();
      if (out.isEmpty() && in.isReadable() && body != null) {
        paused = !body.buffered(in.readableBytes());
      }
    }

    /// Reads on if no frame is whole yet. The superclass would do so during a pause too.
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      discardSomeReadBytes();
      if (!readHadFrame && (!paused || body == null)) {
        context.read();
      }
      readHadFrame = false;
      context.fireChannelReadComplete();
    }
  }

  private void content(ByteBuf text, boolean endsMessage) {
    if (body != null) {
      HttpContent piece =
          oneMessage && endsMessage
              ? new DefaultLastHttpContent(text)
              : new DefaultHttpContent(text);
      body.content(piece);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    Route.Body unfinished = body;
    body = null;
    if (unfinished != null) {
      unfinished.aborted();
    }
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close();
  }

  // ---- to the page ------------------------------------------------------------------------------

  private ChannelHandlerContext socket() {
    return ctx == null ? http : ctx;
  }

  @Override
  public void read() {
    paused = false;
    socket().read();
  }

  @Override
  public void awaitEnd() {
    read();
  }

  @Override
  public void disconnect() {
    ConnectionLimit.end(http.channel(), ConnectionCounts.End.UNREAD);
  }

  @Override
  public SocketAddress client() {
    return http.channel().remoteAddress();
  }

  /// One message, and the end.
  @Override
  public void reply(HttpReply reply, Runnable sent) {
    body = null;
    if (reply.body().length > 0) {
      socket()
          .write(new TextWebSocketFrame(withoutNewline(reply.body())))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE)
          .addListener(_ -> sent.run());
    } else {
      sent.run();
    }
    end();
  }

  private void end() {
    socket()
        .writeAndFlush(new CloseWebSocketFrame(1000, ""))
        .addListener(ChannelFutureListener.CLOSE);
  }

  private static ByteBuf withoutNewline(byte[] part) {
    return Unpooled.wrappedBuffer(
        part, 0, part[part.length - 1] == '\n' ? part.length - 1 : part.length);
  }

  @Override
  public Route.Answer begin(HttpReply head, Runnable room) {
    return new Messages(room);
  }

  @Override
  public Route.Body discardThen(HttpReply reply) {
    reply(reply);
    return new Nothing();
  }

  private final class Messages implements Route.Answer {
    private final Runnable room;
    private int unsentBytes;

    Messages(Runnable room) {
      this.room = room;
    }

    /// Netty's encoder needs a whole frame, and passes on plain bytes. So the head of this frame is
    /// written here (RFC 6455, section 5.2).
    @Override
    public void beginUnit(long bytes) {
      frameBytesLeft = bytes;
      ByteBuf head = Unpooled.buffer(10).writeByte(FINAL_TEXT_FRAME);
      if (bytes < 126) {
        head.writeByte((int) bytes);
      } else if (bytes <= 0xffff) {
        head.writeByte(126).writeShort((int) bytes);
      } else {
        head.writeByte(127).writeLong(bytes);
      }
      socket().write(head).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }

    @Override
    public void write(byte[] part) {
      ByteBuf text = withoutNewline(part);
      if (frameBytesLeft == 0) {
        // The newline behind a long message is an empty part, which makes no message.
        send(text.isReadable() ? new TextWebSocketFrame(text) : text, part.length);
        return;
      }
      frameBytesLeft -= part.length;
      send(Unpooled.wrappedBuffer(part), part.length);
      Runnable control = afterFrame;
      if (frameBytesLeft == 0 && control != null) {
        afterFrame = null;
        control.run();
      }
    }

    private void send(Object frameOrBytes, int length) {
      unsentBytes += length;
      socket()
          .writeAndFlush(frameOrBytes)
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE)
          .addListener(
              _ -> {
                unsentBytes -= length;
                room.run();
              });
    }

    @Override
    public int unsentBytes() {
      return unsentBytes;
    }

    @Override
    public void end() {
      body = null;
      WebSocketExchange.this.end();
    }

    @Override
    public void abort() {
      socket().close();
    }
  }

  /// Takes nothing.
  private record Nothing() implements Route.Body {
    @Override
    public void content(HttpContent piece) {}

    @Override
    public void aborted() {}
  }
}
