package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/// One HTTP/2 stream as a channel of [HttpObject]s, on which an [HttpServerHandler] serves one
/// request. Netty's own stream channel works only with its `Http2FrameCodec`, not with gRPC's.
///
/// It holds at most one flow-control window of the request, because the client gets new window only
/// for bytes that the handler has read. Closing it before the response is sent resets the stream.
@OwnedBy("event-loop")
final class HttpStreamChannel extends AbstractChannel {
  private static final ChannelMetadata METADATA = new ChannelMetadata(false);

  private final ChannelConfig config = new DefaultChannelConfig(this);
  private final ChannelHandlerContext context;
  private final GrpcCodec codec;
  private final Http2Stream stream;
  private final RequestBudget budget;
  private final RequestBudget.Request memory;
  private final boolean counted;

  /// On the heap, so it needs no release.
  private ByteBuf unread = Unpooled.EMPTY_BUFFER;

  private boolean started;
  private boolean endIsUnread;
  private boolean readRequested;
  private boolean omitsBody;
  private boolean flushScheduled;
  private int pendingWrites;
  private boolean responseSent;

  /// Netty reads it on any thread that uses the channel.
  private volatile boolean open = true;

  /// @param context of the connection's codec
  /// @param counted whether `budget` is charged with what the stream holds
  HttpStreamChannel(
      ChannelHandlerContext context,
      GrpcCodec codec,
      Http2Stream stream,
      RequestBudget budget,
      boolean counted) {
    super(context.channel(), context.channel().id());
    this.context = context;
    this.codec = codec;
    this.stream = stream;
    this.budget = budget;
    this.memory = budget.newRequest(codec);
    this.counted = counted;
  }

  /// Registers the channel. Call it first.
  ///
  /// @return false if the stream was refused, because there is no memory for `heldBytes`
  boolean accept(int heldBytes) {
    config.setAutoRead(false);
    var _ = parent().eventLoop().register(this);
    return charge(heldBytes, Http2Error.REFUSED_STREAM);
  }

  /// Begins to serve the request, unless the stream has closed.
  void serve(HttpRequest head, HttpServerOptions routes) {
    if (open) {
      omitsBody = head.method().equals(HttpMethod.HEAD);
      HttpServerHandler.installWithoutCodec(
          pipeline().addLast(new Responses()).lastContext(), routes);
      started = true;
      deliver(head);
    }
  }

  /// Copies the next bytes of the request's body.
  void receive(ByteBuf data, boolean ends) {
    int bytes = data.readableBytes();
    if (!open) {
      return;
    }
    if (bytes > 0) {
      unread = (unread.isReadable() ? unread : Unpooled.buffer(bytes)).writeBytes(data);
    }
    endIsUnread = ends;
    if (readRequested) {
      deliverBody();
    } else if (bytes > 0) {
      var _ = charge(bytes, Http2Error.ENHANCE_YOUR_CALM);
    }
  }

  @Override
  protected void doBeginRead() {
    readRequested = true;
    if (open && started) {
      var _ = memory.setArriving(Math.max(0, memory.arriving() - unread.readableBytes()));
      deliverBody();
    }
  }

  private void deliverBody() {
    ByteBuf body = unread;
    boolean last = endIsUnread;
    if (!body.isReadable() && !last) {
      return;
    }
    unread = Unpooled.EMPTY_BUFFER;
    endIsUnread = false;
    try {
      if (codec.handler().decoder().flowController().consumeBytes(stream, body.readableBytes())) {
        flushSoon();
      }
    } catch (Http2Exception failure) {
      codec.handler().onError(context, false, failure);
    }
    deliver(last ? new DefaultLastHttpContent(body) : new DefaultHttpContent(body));
  }

  private void deliver(HttpObject part) {
    readRequested = false;
    pipeline().fireChannelRead(part).fireChannelReadComplete();
  }

  /// @return false if the budget is used up; the stream is then reset with `code`
  private boolean charge(int bytes, Http2Error code) {
    if (!counted || memory.setArriving(memory.arriving() + bytes)) {
      return true;
    }
    budget.countReset();
    reset(code);
    unsafe().close(unsafe().voidPromise());
    return false;
  }

  void streamClosed() {
    memory.release();
    unsafe().close(unsafe().voidPromise());
  }

  @Override
  protected void doClose() {
    open = false;
    unread = Unpooled.EMPTY_BUFFER;
    if (!responseSent) {
      reset(Http2Error.CANCEL);
    }
  }

  private void reset(Http2Error code) {
    if (isStreamWritable()) {
      var _ = codec.handler().resetStream(context, stream.id(), code.code(), context.newPromise());
      flushSoon();
    }
  }

  private boolean isStreamWritable() {
    return stream.state().localSideOpen() && !stream.isResetSent();
  }

  /// Flushes in a task of its own, because the handler also writes from within a flush.
  private void flushSoon() {
    if (!flushScheduled) {
      flushScheduled = true;
      context
          .executor()
          .execute(
              () -> {
                flushScheduled = false;
                codec.handler().flush(context);
              });
    }
  }

  /// Passes the parts of the response to the codec. A write completes when it reaches the socket.
  private final class Responses extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext ctx, Object part, ChannelPromise promise) {
      ByteBuf body =
          part instanceof HttpContent content && !omitsBody
              ? content.content()
              : Unpooled.EMPTY_BUFFER;
      if (open && isStreamWritable()) {
        boolean interim =
            part instanceof HttpResponse head
                && head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
        boolean ends = part instanceof LastHttpContent && !interim;
        pendingWrites++;
        encode(part, body, ends).addListener(result -> written(result.cause(), ends, promise));
        flushSoon();
      } else {
        promise.tryFailure(new ClosedChannelException());
      }
      ReferenceCountUtil.release(part);
    }

    private ChannelFuture encode(Object part, ByteBuf body, boolean ends) {
      Http2ConnectionEncoder encoder = codec.handler().encoder();
      if (part instanceof HttpResponse head) {
        Http2Headers headers = HttpConversionUtil.toHttp2Headers(head, false);
        ChannelFuture written =
            encoder.writeHeaders(
                context, stream.id(), headers, 0, ends && !body.isReadable(), context.newPromise());
        if (!body.isReadable()) {
          return written;
        }
      }
      return ends
          ? encoder.writeData(context, stream.id(), body.retain(), 0, true, context.newPromise())
          : codec.writePart(context, stream, body.retain());
    }

    private void written(@Nullable Throwable failure, boolean ends, ChannelPromise promise) {
      pendingWrites--;
      responseSent |= ends;
      if (failure == null) {
        promise.trySuccess();
      } else {
        promise.tryFailure(failure);
      }
    }
  }

  @Override
  public boolean isWritable() {
    return open && pendingWrites == 0;
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public boolean isActive() {
    return open;
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public ChannelMetadata metadata() {
    return METADATA;
  }

  @Override
  protected SocketAddress localAddress0() {
    return parent().localAddress();
  }

  @Override
  protected SocketAddress remoteAddress0() {
    return parent().remoteAddress();
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return loop.equals(parent().eventLoop());
  }

  @Override
  protected void doDisconnect() {
    doClose();
  }

  @Override
  protected void doBind(SocketAddress address) {
    throw new UnsupportedOperationException("a stream cannot bind");
  }

  @Override
  protected void doWrite(ChannelOutboundBuffer buffer) {
    throw new UnsupportedOperationException("the pipeline passes all writes to the codec");
  }

  @Override
  protected AbstractUnsafe newUnsafe() {
    return new AbstractUnsafe() {
      @Override
      public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
        promise.setFailure(new UnsupportedOperationException("a stream cannot connect"));
      }
    };
  }
}
