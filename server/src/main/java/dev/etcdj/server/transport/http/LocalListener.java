package dev.etcdj.server.transport.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalServerChannel;

/// Accepts connections inside this JVM. Like sockets, they never deliver bytes to a handler that is
/// still processing earlier ones.
///
/// Netty's `LocalChannel` delivers from within `read()`. A handler that calls it in `channelRead`
/// would re-enter the decoder before it, which then corrupts the stream.
final class LocalListener extends LocalServerChannel {
  @Override
  protected LocalChannel newLocalChannel(LocalChannel peer) {
    LocalChannel accepted = super.newLocalChannel(peer);
    accepted.pipeline().addFirst(new DeferredReads());
    return accepted;
  }

  /// Postpones a read that is requested in `channelRead` until `channelReadComplete`.
  private static final class DeferredReads extends ChannelDuplexHandler {
    private boolean delivering;
    private boolean readRequested;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      delivering = true;
      ctx.fireChannelRead(message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      ctx.fireChannelReadComplete();
      delivering = false;
      if (readRequested) {
        readRequested = false;
        ctx.read();
      }
    }

    @Override
    public void read(ChannelHandlerContext ctx) {
      if (delivering) {
        readRequested = true;
      } else {
        ctx.read();
      }
    }
  }
}
