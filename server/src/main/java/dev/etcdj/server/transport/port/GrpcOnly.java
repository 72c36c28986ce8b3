package dev.etcdj.server.transport.port;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;

/// Sends a request for an HTTP route away from a connection that serves gRPC. GOAWAY and
/// REFUSED_STREAM tell the client to repeat it on a new connection, which [Http2Routes] then
/// serves. The calls that are open go on.
final class GrpcOnly extends Http2FrameListenerDecorator {
  private final Http2ConnectionHandler codec;

  private GrpcOnly(Http2ConnectionHandler codec) {
    super(codec.decoder().frameListener());
    this.codec = codec;
  }

  /// Before the first frame of a connection, and after every other listener.
  static void install(Http2ConnectionHandler codec) {
    codec.decoder().frameListener(new GrpcOnly(codec));
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean ends)
      throws Http2Exception {
    if (headers.method() == null || FirstRequest.isGrpc(headers)) {
      listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
      return;
    }
    redirect(codec, ctx, id);
  }

  /// Tells the client to repeat a request on a new connection. The client closes this one when its
  /// other requests are over. If the server closed it, data in flight would reset it, and the
  /// client might lose these frames.
  ///
  /// @param ctx of `codec`
  static void redirect(Http2ConnectionHandler codec, ChannelHandlerContext ctx, int stream) {
    if (!codec.connection().goAwaySent()) {
      codec.goAway(
          ctx,
          Integer.MAX_VALUE,
          Http2Error.NO_ERROR.code(),
          Unpooled.EMPTY_BUFFER,
          ctx.newPromise());
    }
    codec.resetStream(ctx, stream, Http2Error.REFUSED_STREAM.code(), ctx.newPromise());
    ctx.flush();
  }
}
