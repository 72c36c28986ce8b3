package dev.etcdj.server.port;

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
    ctx.channel().close();
    codec.resetStream(ctx, id, Http2Error.REFUSED_STREAM.code(), ctx.newPromise());
    ctx.flush();
  }
}
