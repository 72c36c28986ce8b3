package dev.etcdj.server.transport.grpcnetty;

import dev.etcdj.proto.check.OwnedBy;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LifecycleManager;
import io.netty.handler.codec.http2.Http2Stream;

/// Responds with status 400 to a request whose headers the codec rejects, and keeps the connection,
/// which a proxy shares among its clients.
///
/// grpc-java has no setting for that validation, and no listener sees such a request. Netty only
/// resets the stream without opening it, and fails the connection at the next frame. So this class
/// stands between the encoder and the codec, where that reset passes.
@OwnedBy("event-loop")
final class MalformedHeaders implements Http2LifecycleManager {
  private static final Status MALFORMED =
      Status.INTERNAL.withDescription(
          "malformed request headers: check that te is \"trailers\", that -bin values are base64,"
              + " and that no header is connection-specific (RFC 9113, 8.2)");

  private final GrpcCodec codec;
  private final Http2ConnectionHandler handler;

  MalformedHeaders(GrpcCodec codec) {
    this.codec = codec;
    this.handler = codec.handler();
  }

  @Override
  public ChannelFuture resetStream(
      ChannelHandlerContext ctx, int id, long code, ChannelPromise promise) {
    Http2Connection connection = handler.connection();
    if (code != Http2Error.PROTOCOL_ERROR.code() || connection.streamMayHaveExisted(id)) {
      return handler.resetStream(ctx, id, code, promise);
    }
    try {
      connection.remote().createStream(id, false);
    } catch (Http2Exception notAllowed) {
      return handler.resetStream(ctx, id, code, promise);
    }
    // This only makes the frame reader forget the header block, which it still takes for open.
    handler.decoder().close();
    codec.refuse(ctx, id, 400, MALFORMED);
    return handler.resetStream(ctx, id, code, promise);
  }

  @Override
  public void closeStreamLocal(Http2Stream stream, ChannelFuture future) {
    handler.closeStreamLocal(stream, future);
  }

  @Override
  public void closeStreamRemote(Http2Stream stream, ChannelFuture future) {
    handler.closeStreamRemote(stream, future);
  }

  @Override
  public void closeStream(Http2Stream stream, ChannelFuture future) {
    handler.closeStream(stream, future);
  }

  @Override
  public ChannelFuture goAway(
      ChannelHandlerContext ctx, int lastId, long code, ByteBuf text, ChannelPromise promise) {
    return handler.goAway(ctx, lastId, code, text, promise);
  }

  @Override
  public void onError(ChannelHandlerContext ctx, boolean outbound, Throwable cause) {
    handler.onError(ctx, outbound, cause);
  }
}
