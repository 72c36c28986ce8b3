package dev.etcdj.server.transport.http;

import dev.etcdj.server.transport.tls.Tls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.Consumer;

/// One listening socket and the connections it has accepted.
public final class Listener implements AutoCloseable {
  private final Channel socket;
  private final ChannelGroup accepted;

  private Listener(Channel socket, ChannelGroup accepted) {
    this.socket = socket;
    this.accepted = accepted;
  }

  /// Listens at `point`.
  ///
  /// @param limit bounds the connections of all sockets that share it
  /// @param setUp adds a connection's handlers behind the one given
  /// @throws IOException when the address cannot be listened on, naming it
  public static Listener open(
      EventLoops loops,
      ListenPoint point,
      ConnectionLimit limit,
      Consumer<ChannelHandlerContext> setUp)
      throws IOException {
    return open(loops, BoundSocket.bind(loops, point), limit, setUp);
  }

  /// Serves HTTP/1.1 on `socket`, with `tls` if its URL asks for that.
  public static Listener openHttp(
      EventLoops loops,
      BoundSocket socket,
      ConnectionLimit limit,
      Tls tls,
      HttpServerOptions options)
      throws IOException {
    ListenPoint point = socket.point();
    return open(
        loops,
        socket,
        limit,
        ctx -> {
          if (point.takesTls()) {
            tls.accept(ctx.pipeline(), point.takesPlain());
          }
          HttpServerHandler.install(ctx, options);
        });
  }

  /// Listens on a socket that was bound earlier.
  public static Listener open(
      EventLoops loops,
      BoundSocket socket,
      ConnectionLimit limit,
      Consumer<ChannelHandlerContext> setUp)
      throws IOException {
    ListenPoint point = socket.point();
    ChannelGroup accepted = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops.acceptor(), loops.group())
            .channelFactory(limit.listener(socket))
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accepted.add(channel);
                    Anchor anchor = new Anchor();
                    channel.pipeline().addLast(anchor);
                    setUp.accept(channel.pipeline().context(anchor));
                    channel.pipeline().remove(anchor);
                  }
                });
    if (point.address() instanceof InetSocketAddress) {
      bootstrap
          .childOption(ChannelOption.TCP_NODELAY, true)
          .childOption(ChannelOption.SO_KEEPALIVE, true);
    }
    ChannelFuture bound = bootstrap.bind(loops.forChannel(point.address())).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(
          "cannot listen on " + point.name() + ": " + bound.cause().getMessage(), bound.cause());
    }
    return new Listener(bound.channel(), accepted);
  }

  /// Where it listens, with the real port.
  public SocketAddress address() {
    return socket.localAddress();
  }

  /// Stops listening and closes the connections.
  @Override
  public void close() {
    socket.close().awaitUninterruptibly();
    accepted.close().awaitUninterruptibly();
  }

  /// Marks a place in a pipeline.
  private static final class Anchor extends ChannelInboundHandlerAdapter {}
}
