package dev.etcdj.server.transport.tcpproxy;

import dev.etcdj.server.transport.http.ConnectionLimit;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Copies what one socket receives to another socket. It stops reading while the other socket's
/// write buffer is full, and it forwards a half-close. Both sockets belong to one event loop.
final class Relay extends ChannelInboundHandlerAdapter {
  private final Channel source;

  /// Bytes that arrived before [#join]. Epoll drains a socket at a half-close even when reading is
  /// off, so the socket's receive buffer bounds this list.
  private final List<Object> early = new ArrayList<>();

  private @Nullable Relay other;
  private boolean inputEnded;
  private boolean endForwarded;

  private Relay(Channel source) {
    this.source = source;
  }

  /// Takes over a socket. It is not read until [#join].
  static Relay on(Channel source) {
    Relay relay = new Relay(source);
    source.config().setAutoRead(false).setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    source.pipeline().addLast(relay);
    return relay;
  }

  /// Starts copying in both directions.
  static void join(Relay client, Relay member) {
    client.other = member;
    member.other = client;
    client.start(member);
    member.start(client);
  }

  private void start(Relay to) {
    early.forEach(to.source::write);
    early.clear();
    to.source.flush();
    if (!source.isActive()) {
      closeAfterFlush(to.source);
    } else if (inputEnded) {
      forwardEnd(to);
    } else {
      source.config().setAutoRead(to.source.isWritable());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object bytes) {
    ConnectionLimit.hasAsked(source);
    if (other == null) {
      early.add(bytes);
      return;
    }
    other.source.write(bytes).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    if (!other.source.isWritable()) {
      source.config().setAutoRead(false);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (other != null) {
      other.source.flush();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (other != null && source.isWritable()) {
      other.source.config().setAutoRead(true);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent && !inputEnded) {
      inputEnded = true;
      if (other != null) {
        forwardEnd(other);
      }
    }
  }

  /// Shutting down the output discards unwritten bytes, so this waits for them.
  private void forwardEnd(Relay to) {
    to.source
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(
            written -> {
              endForwarded = true;
              if (to.endForwarded || !written.isSuccess()) {
                var _ = to.source.close();
              } else {
                var _ = ((DuplexChannel) to.source).shutdownOutput();
              }
            });
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    early.forEach(ReferenceCountUtil::release);
    early.clear();
    if (other != null) {
      closeAfterFlush(other.source);
    }
  }

  private static void closeAfterFlush(Channel channel) {
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }

  /// A reset is how many clients leave, so it is not logged.
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    var _ = ctx.close();
  }
}
