package dev.etcdj.server.transport.port;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;

/// Closes the streams of calls that we have answered in full while their clients may still send.
/// gRPC leaves that to the client, and one that never does would fill the memory with streams on
/// which nothing can happen any more. The client is told by a reset without an error (RFC 9113,
/// 8.1), as grpc-go does.
///
/// One per connection, on its event loop.
final class FinishedStreams extends Http2ConnectionAdapter {
  private final Http2ConnectionHandler codec;
  private final ChannelPipeline pipeline;

  private FinishedStreams(Http2ConnectionHandler codec, ChannelPipeline pipeline) {
    this.codec = codec;
    this.pipeline = pipeline;
  }

  /// Watches over the streams of `codec`, which is, or will be, a handler of `pipeline`.
  static void install(Http2ConnectionHandler codec, ChannelPipeline pipeline) {
    codec.connection().addListener(new FinishedStreams(codec, pipeline));
  }

  @Override
  public void onStreamHalfClosed(Http2Stream stream) {
    if (isFinished(stream)) {
      // Later, because the codec is in the middle of closing our side.
      pipeline.channel().eventLoop().execute(() -> close(stream));
    }
  }

  private static boolean isFinished(Http2Stream stream) {
    return stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL;
  }

  private void close(Http2Stream stream) {
    ChannelHandlerContext ctx = pipeline.context(codec);
    if (ctx != null && isFinished(stream)) {
      codec.resetStream(ctx, stream.id(), Http2Error.NO_ERROR.code(), ctx.newPromise());
      ctx.flush();
    }
  }
}
