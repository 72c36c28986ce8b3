package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/// Serves the HTTP routes on an HTTP/2 connection, with an [HttpServerHandler] for each stream.
///
/// A gRPC call on such a connection gets GOAWAY and REFUSED_STREAM, which tell the client to repeat
/// it on a new connection (RFC 9113 §8.7). [GrpcOnly] does the same the other way round.
final class Http2Routes {
  /// A stream beyond these is refused. Clients wait or open another connection.
  private static final int MAX_STREAMS = 100;

  private static final int MAX_HEADER_BYTES = 64 << 10;

  private Http2Routes() {}

  /// Puts the server behind the handler of `after`, before the connection's preface is read.
  static void install(ChannelHandlerContext after, HttpServerOptions options) {
    ConnectionLimit.hasAsked(after.channel());
    Http2FrameCodec codec =
        Http2FrameCodecBuilder.forServer()
            .initialSettings(
                new Http2Settings()
                    .maxConcurrentStreams(MAX_STREAMS)
                    .maxHeaderListSize(MAX_HEADER_BYTES))
            // Closing waits for the responses. The port ends what is left when its grace is over.
            .gracefulShutdownTimeoutMillis(-1)
            .build();
    ChannelPipeline pipeline = after.pipeline();
    pipeline.addAfter(after.name(), "http2-codec", codec);
    pipeline.addAfter("http2-codec", "http2-streams", new Http2MultiplexHandler(streams(options)));
    pipeline.addAfter("http2-streams", null, new ConnectionEvents(codec));
    pipeline.addAfter(
        "http2-streams",
        null,
        new IdleStateHandler(options.idleNanos(), 0, 0, TimeUnit.NANOSECONDS));
  }

  private static ChannelInitializer<Http2StreamChannel> streams(HttpServerOptions options) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Http2StreamChannel stream) {
        ChannelPipeline pipeline = stream.pipeline();
        pipeline.addLast(new RequestFrames());
        HttpServerHandler.install(pipeline.lastContext(), options);
        pipeline.replace(
            HttpServerCodec.class, "http2-objects", new Http2StreamFrameToHttpObjectCodec(true));
        pipeline.addAfter("http2-objects", null, new LikeHttp1Codec());
      }
    };
  }

  /// Passes on the frames of an HTTP request, and refuses a gRPC call.
  private static final class RequestFrames extends ChannelInboundHandlerAdapter {
    private boolean refused;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object frame) {
      if (!refused
          && frame instanceof Http2HeadersFrame head
          && FirstRequest.isGrpc(head.headers())) {
        refused = true;
        ChannelHandlerContext codec =
            ctx.channel().parent().pipeline().context(Http2FrameCodec.class);
        GrpcOnly.redirect((Http2FrameCodec) codec.handler(), codec, head.stream().id());
      }
      if (!refused && (frame instanceof Http2HeadersFrame || frame instanceof Http2DataFrame)) {
        ctx.fireChannelRead(frame);
      } else {
        ReferenceCountUtil.release(frame);
        ctx.read();
      }
    }
  }

  /// Like [HttpServerCodec], hands over the end of a request as a message of its own, and leaves
  /// out the body of the response to HEAD.
  private static final class LikeHttp1Codec extends ChannelDuplexHandler {
    private boolean isHead;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      isHead |= message instanceof HttpRequest head && head.method().equals(HttpMethod.HEAD);
      if (message instanceof FullHttpRequest bodiless) {
        ctx.fireChannelRead(
            new DefaultHttpRequest(
                bodiless.protocolVersion(), bodiless.method(), bodiless.uri(), bodiless.headers()));
        bodiless.release();
        ctx.fireChannelRead(LastHttpContent.EMPTY_LAST_CONTENT);
      } else {
        ctx.fireChannelRead(message);
      }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      if (isHead && message instanceof FullHttpResponse response) {
        ctx.write(response.replace(Unpooled.EMPTY_BUFFER), promise);
        response.release();
      } else {
        ctx.write(message, promise);
      }
    }
  }

  /// Drops the frames of the connection itself, and closes it when it is idle or broken.
  private static final class ConnectionEvents extends ChannelInboundHandlerAdapter {
    private final Http2FrameCodec codec;

    ConnectionEvents(Http2FrameCodec codec) {
      this.codec = codec;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object frame) {
      ReferenceCountUtil.release(frame);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event instanceof IdleStateEvent && codec.connection().numActiveStreams() == 0) {
        ctx.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      // The codec reports an error of HTTP/2 to the client itself.
      if (Http2CodecUtil.getEmbeddedHttp2Exception(cause) == null) {
        ctx.pipeline().firstContext().close();
      }
    }
  }
}
