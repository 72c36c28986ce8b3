package dev.etcdj.server.main;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A Unix datagram socket like the one that systemd names in `NOTIFY_SOCKET`.
final class NotifySocket implements AutoCloseable {
  private final CompletableFuture<String> message = new CompletableFuture<>();
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());

  /// @param name a path, or `@` and an abstract name
  NotifySocket(String name) {
    new Bootstrap()
        .group(loop)
        .channel(EpollDomainDatagramChannel.class)
        .handler(
            new SimpleChannelInboundHandler<DomainDatagramPacket>() {
              @Override
              protected void channelRead0(ChannelHandlerContext ctx, DomainDatagramPacket packet) {
                message.complete(packet.content().toString(StandardCharsets.US_ASCII));
              }
            })
        .bind(new DomainSocketAddress(name.replaceFirst("^@", "\0")))
        .syncUninterruptibly();
  }

  /// Waits for the first datagram.
  String awaitMessage() throws Exception {
    return message.get(90, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
