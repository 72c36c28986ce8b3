package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.tls.Tls;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Detects a connection's protocol from its first bytes. `PRI` begins HTTP/2, and a word of
/// capitals followed by a space is an HTTP/1 method. Anything else gets status 400 and is closed.
final class PortNegotiator {
  private static final int MAX_METHOD_BYTES = 16;
  // The preface and the head of the frame that follows it. A client sends both without waiting;
  // one that stops in between has not said what it speaks.
  private static final int MIN_HTTP2_BYTES = 24 + 9;

  /// What the kernel may hold beyond the bytes in flight. With its whole send buffer of several
  /// megabytes, a slow client would show no progress for many seconds.
  private static final long UNSENT_BYTES = 256 << 10;

  private final ListenPoint point;
  private final @Nullable Tls tls;
  private final @Nullable HttpServerOptions options;
  private final ChannelGroup httpConnections;
  private final GrpcConnections grpcConnections;
  private final long decisionNanos;

  /// @param tls needed where `point` takes TLS
  /// @param options null: HTTP/1 connections are closed, because there is another port for them
  /// @param httpConnections takes note of HTTP/1 connections
  /// @param grpcConnections sets up the others
  /// @param decisionNanos a connection that has not said what it is by then is closed
  PortNegotiator(
      ListenPoint point,
      @Nullable Tls tls,
      @Nullable HttpServerOptions options,
      ChannelGroup httpConnections,
      GrpcConnections grpcConnections,
      long decisionNanos) {
    this.point = point;
    this.tls = tls;
    this.options = options;
    this.httpConnections = httpConnections;
    this.grpcConnections = grpcConnections;
    this.decisionNanos = decisionNanos;
  }

  /// The first handler of a new connection.
  ChannelHandler newHandler(GrpcCodec grpc) {
    return new FirstBytes(grpc);
  }

  private enum Protocol {
    HTTP2,
    HTTP1,
    NEITHER
  }

  /// What these bytes begin, or null when they are too few to tell.
  private static @Nullable Protocol protocolOf(ByteBuf in) {
    int length = Math.min(in.readableBytes(), MAX_METHOD_BYTES);
    for (int i = 0; i < length; i++) {
      byte next = in.getByte(in.readerIndex() + i);
      if (next == ' ') {
        boolean preface =
            i == 3
                && in.getByte(in.readerIndex()) == 'P'
                && in.getByte(in.readerIndex() + 1) == 'R'
                && in.getByte(in.readerIndex() + 2) == 'I';
        if (preface) {
          return in.readableBytes() < MIN_HTTP2_BYTES ? null : Protocol.HTTP2;
        }
        return i > 0 ? Protocol.HTTP1 : Protocol.NEITHER;
      }
      if (next < 'A' || next > 'Z') {
        return Protocol.NEITHER;
      }
    }
    return length == MAX_METHOD_BYTES ? Protocol.NEITHER : null;
  }

  private final class FirstBytes extends ByteToMessageDecoder {
    private final GrpcCodec grpc;
    private boolean decided;
    private @Nullable Future<?> timer;

    FirstBytes(GrpcCodec grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      if (EventLoops.HAS_EPOLL_CLASSES) {
        ctx.channel().config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, UNSENT_BYTES);
      }
      if (tls != null && point.takesTls()) {
        tls.acceptGrpc(ctx.pipeline(), point.takesPlain());
      }
      timer =
          ctx.executor()
              .schedule(
                  () -> ConnectionLimit.end(ctx.channel(), ConnectionCounts.End.SILENT),
                  decisionNanos,
                  TimeUnit.NANOSECONDS);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
      Protocol protocol = decided ? null : protocolOf(in);
      if (protocol == null) {
        return;
      }
      decided = true;
      cancelTimer();
      switch (protocol) {
        case HTTP2 -> {
          grpcConnections.start(ctx, grpc, attributes(ctx), options);
          ctx.pipeline().remove(this);
        }
        case HTTP1 -> {
          if (options == null) {
            in.skipBytes(in.readableBytes());
            ctx.close();
            return;
          }
          httpConnections.add(ctx.channel());
          HttpServerHandler.install(ctx, options);
          ctx.pipeline().addLast(CloseWhenAnswered.INSTANCE);
          ctx.pipeline().remove(this);
        }
        case NEITHER -> refuse(ctx, in);
      }
    }

    /// What the calls of the connection know about it.

    private Attributes attributes(ChannelHandlerContext ctx) {
      Attributes.Builder all =
          ConnectionAttributes.builder()
              .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, ctx.channel().remoteAddress())
              .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, ctx.channel().localAddress());
      String name = tls == null ? null : tls.identity(ctx.pipeline());
      return name == null
          ? all.build()
          : all.set(ConnectionAttributes.CERTIFICATE_NAME, name).build();
    }

    private void refuse(ChannelHandlerContext ctx, ByteBuf in) {
      in.skipBytes(in.readableBytes());
      ctx.writeAndFlush(
              Unpooled.copiedBuffer(
                  "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\n"
                      + "Connection: close\r\n\r\n400 Bad Request: neither HTTP nor gRPC\n",
                  StandardCharsets.US_ASCII))
          .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
      cancelTimer();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
      cancelTimer();
      super.channelInactive(ctx);
    }

    private void cancelTimer() {
      if (timer != null) {
        timer.cancel(false);
      }
    }
  }
}
