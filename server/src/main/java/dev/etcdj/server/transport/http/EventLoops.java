package dev.etcdj.server.transport.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A fixed number of event loops with the channel types that fit them: native epoll where it
/// works, NIO elsewhere. Nothing that runs on them may block.
public final class EventLoops implements AutoCloseable {
  /// Whether Netty's epoll transport is on the class path. `etcd-j-junit` leaves it out.
  public static final boolean HAS_EPOLL_CLASSES = hasEpollClasses();

  private final EventLoopGroup group;
  private final EventLoopGroup acceptor;
  private final boolean epoll;
  private final boolean local;
  private final String name;
  private final LoopWatchdog watchdog;

  // Written by close(), read by whoever notices the end of a loop.
  private volatile boolean closed;

  /// @param name prefix of the threads' names
  public EventLoops(String name, int threads) {
    this(name, threads, false);
  }

  /// @param local for connections inside this JVM, and no sockets
  public EventLoops(String name, int threads, boolean local) {
    this.name = name;
    this.local = local;
    this.epoll = !local && HAS_EPOLL_CLASSES && Epoll.isAvailable();
    this.group = loops(name, threads);
    this.acceptor = loops(name + "-accept", 1);
    List<SingleThreadEventExecutor> all = new ArrayList<>();
    group.forEach(loop -> all.add((SingleThreadEventExecutor) loop));
    acceptor.forEach(loop -> all.add((SingleThreadEventExecutor) loop));
    this.watchdog = new LoopWatchdog(all);
    watchdog.start(name + "-watchdog", LoopWatchdog.CHECK_INTERVAL);
  }

  private static boolean hasEpollClasses() {
    try {
      Class.forName("io.netty.channel.epoll.Epoll", false, EventLoops.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException _) {
      return false;
    }
  }

  // A program that embeds a member may have Netty 4.1, which lacks the successors of these groups.
  @SuppressWarnings("deprecation")
  private EventLoopGroup loops(String prefix, int threads) {
    ThreadFactory factory = new DefaultThreadFactory(prefix, true);
    if (local) {
      return new LocalEventLoopGroup(threads, factory);
    }
    // A conditional expression would name the common superclass, which only Netty 4.2 has.
    if (epoll) {
      return new EpollEventLoopGroup(threads, factory);
    }
    return new NioEventLoopGroup(threads, factory);
  }

  /// Tells when a loop ends before [#close]: the connections on it are then served by nobody, and
  /// Netty goes on giving it new ones. That happens when an error, such as a lack of memory, gets
  /// past all handlers.
  public void whenLost(Consumer<IllegalStateException> listener) {
    group.forEach(loop -> whenLost(loop, listener));
    acceptor.forEach(loop -> whenLost(loop, listener));
  }

  private void whenLost(EventExecutor loop, Consumer<IllegalStateException> listener) {
    loop.terminationFuture()
        .addListener(
            _ -> {
              if (!closed) {
                listener.accept(
                    new IllegalStateException("an event loop of " + name + " has ended"));
              }
            });
  }

  /// The thread name of a loop that has made no progress for ten seconds; null when all run.
  public @Nullable String stalledLoop() {
    return watchdog.stalledLoop();
  }

  /// The loops themselves.
  public EventLoopGroup group() {
    return group;
  }

  /// One more loop, for listening sockets. On the others a connection would be accepted only when
  /// those who are connected have had their turns: in an overload, the last of a thousand that came
  /// together waited for 17 seconds.
  public EventLoopGroup acceptor() {
    return acceptor;
  }

  /// Type of a connection to `address` on these loops.
  public Class<? extends Channel> socketType(SocketAddress address) {
    if (address instanceof LocalAddress) {
      return LocalChannel.class;
    }
    if (address instanceof UnixDomainSocketAddress) {
      return epoll ? EpollDomainSocketChannel.class : NioDomainSocketChannel.class;
    }
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /// Type of a listening socket at `address` on these loops.
  public Class<? extends ServerChannel> listenerType(SocketAddress address) {
    if (address instanceof UnixDomainSocketAddress) {
      return epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class;
    }
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  /// The option that lets several processes listen on one port.
  public ChannelOption<Boolean> sharedPort() {
    return epoll
        ? EpollChannelOption.SO_REUSEPORT
        : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
  }

  /// `address` as these channel types take it: epoll has a class of its own for socket files.
  public SocketAddress forChannel(SocketAddress address) {
    return epoll && address instanceof UnixDomainSocketAddress file
        ? new DomainSocketAddress(file.getPath().toString())
        : address;
  }

  /// Ends all loops, closing what is still open on them. Waits at most six seconds.
  @Override
  public void close() {
    closed = true;
    watchdog.close();
    var acceptorEnded = acceptor.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
    acceptorEnded.awaitUninterruptibly(1, TimeUnit.SECONDS);
  }
}
