package dev.etcdj.server.transport.http;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/// A listening socket that accepts nothing until a server takes it over. Connections succeed
/// meanwhile, and wait in the kernel's queue.
public final class BoundSocket implements AutoCloseable {
  private static final int BACKLOG = 4096;

  private final ListenPoint point;
  private final ServerChannel channel;

  private BoundSocket(ListenPoint point, ServerChannel channel) {
    this.point = point;
    this.channel = channel;
  }

  /// An address inside this JVM has no such queue, so the server that takes it over binds it.
  ///
  /// @throws IOException when the address cannot be listened on, naming it
  public static BoundSocket bind(EventLoops loops, ListenPoint point) throws IOException {
    if (point.address() instanceof LocalAddress) {
      return new BoundSocket(point, new LocalListener());
    }
    ServerChannel channel =
        new ReflectiveChannelFactory<>(loops.listenerType(point.address())).newChannel();
    channel.config().setAutoRead(false).setOption(ChannelOption.SO_BACKLOG, BACKLOG);
    if (point.address() instanceof InetSocketAddress) {
      channel.config().setOption(ChannelOption.SO_REUSEADDR, true);
      channel.config().setOption(loops.sharedPort(), point.shared());
    }
    ChannelFuture bound = loops.acceptor().register(channel).awaitUninterruptibly();
    if (bound.isSuccess()) {
      bound = channel.bind(loops.forChannel(point.address())).awaitUninterruptibly();
    }
    BoundSocket socket = new BoundSocket(point, channel);
    if (!bound.isSuccess()) {
      socket.close();
      throw new IOException(
          "cannot listen on " + point.name() + ": " + bound.cause().getMessage(), bound.cause());
    }
    return socket;
  }

  public ListenPoint point() {
    return point;
  }

  /// Returns the channel for one `ServerBootstrap` on the same acceptor loop. It begins to accept
  /// when that bootstrap binds it. Blocks briefly; not for an event loop.
  public ServerChannel takeOver() {
    if (channel.isRegistered()) {
      channel.deregister().syncUninterruptibly();
      channel.pipeline().addFirst(new AcceptOnBind());
    }
    return channel;
  }

  /// Resets the connections that still wait.
  @Override
  public void close() {
    if (channel.isRegistered()) {
      channel.close().awaitUninterruptibly();
    }
  }

  /// grpc-java's server cannot be given a bound socket, only a channel that it then binds.
  private static final class AcceptOnBind extends ChannelOutboundHandlerAdapter {
    @Override
    public void bind(ChannelHandlerContext ctx, SocketAddress address, ChannelPromise promise) {
      ctx.channel().config().setAutoRead(true);
      promise.setSuccess();
    }
  }
}
