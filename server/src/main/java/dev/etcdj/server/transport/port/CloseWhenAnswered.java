package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.http.HttpServerHandler;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/// Last in the pipeline of an HTTP/1 connection: whoever closes the channel from outside, as gRPC's
/// server does with all of them when it shuts down, closes it once the request in hand is answered.
@Sharable
final class CloseWhenAnswered extends ChannelOutboundHandlerAdapter {
  static final CloseWhenAnswered INSTANCE = new CloseWhenAnswered();

  private CloseWhenAnswered() {}

  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    ctx.pipeline().fireUserEventTriggered(HttpServerHandler.Drain.INSTANCE);
    promise.trySuccess();
  }
}
