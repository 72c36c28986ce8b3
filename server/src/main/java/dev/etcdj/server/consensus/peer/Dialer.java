package dev.etcdj.server.consensus.peer;

import dev.etcdj.server.config.Urls;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.tls.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Opens connections to peer URLs. Host names are looked up off the event loops, because a slow
/// name server would otherwise stop heartbeats to everybody. The addresses of a name are tried in
/// turn until one accepts the connection.
public final class Dialer {
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  private final EventLoops loops;
  private final Tls tls;
  private final PeerTimeouts timeouts;
  private final @Nullable InetAddress from;
  private final NameLookups names;

  /// @param tls for the URLs that ask for it
  /// @param timeouts of the connections made
  /// @param from own address that the connections come from; null: the system chooses
  public Dialer(EventLoops loops, Tls tls, PeerTimeouts timeouts, @Nullable InetAddress from) {
    this(loops, tls, timeouts, from, InetAddress::getAllByName);
  }

  Dialer(
      EventLoops loops,
      Tls tls,
      PeerTimeouts timeouts,
      @Nullable InetAddress from,
      NameLookups.Resolver resolver) {
    this.names = new NameLookups(resolver);
    this.loops = loops;
    this.tls = tls;
    this.timeouts = timeouts;
    this.from = from;
  }

  /// What holds for both directions of the traffic with peers.
  PeerTimeouts timeouts() {
    return timeouts;
  }

  /// Whether a dial failed because nobody listens there, while the host is up.
  static boolean isRefused(Throwable failure) {
    return failure instanceof ConnectException
        && String.valueOf(failure.getMessage()).contains("refused");
  }

  /// What a request to `url` names as its host.
  static String hostHeader(URI url) {
    return url.getRawAuthority() == null ? "localhost" : url.getRawAuthority();
  }

  /// A loop for a new connection and its timers.
  EventLoop nextLoop() {
    return loops.group().next();
  }

  /// Connects to the authority of `url` on `loop`. What is written before a TLS handshake is over
  /// waits for it.
  ///
  /// @param setUp adds the handlers; called on the loop before anything is read, once for each
  ///     address that is tried
  /// @return the connection, or why there is none
  CompletableFuture<Channel> dial(URI url, EventLoop loop, Consumer<Channel> setUp) {
    CompletableFuture<Channel> result = new CompletableFuture<>();
    if (Urls.isLocal(url)) {
      connect(new LocalAddress(url.getRawAuthority()), loop, setUp, result);
      return result;
    }
    boolean secure = url.getScheme().equals("https") || url.getScheme().equals("unixs");
    if (url.getScheme().startsWith("unix")) {
      String file = url.getRawAuthority() == null ? "" : url.getRawAuthority();
      Consumer<Channel> handlers = secure ? withTls("localhost", 0, setUp) : setUp;
      connect(UnixDomainSocketAddress.of(file + url.getPath()), loop, handlers, result);
      return result;
    }
    if (Urls.host(url).isEmpty()) {
      return CompletableFuture.failedFuture(
          new UnknownHostException("cannot dial " + url + ": it has no host"));
    }
    String host = Urls.host(url);
    int port = Urls.port(url, secure ? HTTPS_PORT : HTTP_PORT);
    Consumer<Channel> handlers = secure ? withTls(host, port, setUp) : setUp;
    names
        .addressesOf(host)
        .whenComplete(
            (addresses, failure) -> {
              if (failure == null) {
                connectInTurn(addresses, port, loop, handlers, result);
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  private Consumer<Channel> withTls(String host, int port, Consumer<Channel> setUp) {
    return channel -> {
      setUp.accept(channel);
      try {
        tls.dial(channel.pipeline(), host, port);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  /// Fails with the error of the first address, as Go does.
  private void connectInTurn(
      List<InetAddress> addresses,
      int port,
      EventLoop loop,
      Consumer<Channel> setUp,
      CompletableFuture<Channel> result) {
    CompletableFuture<Channel> first = new CompletableFuture<>();
    first.whenComplete(
        (channel, failure) -> {
          if (failure == null) {
            result.complete(channel);
          } else if (addresses.size() == 1 || failure instanceof ClosedChannelException) {
            // A caller gives up by closing the channel.
            result.completeExceptionally(failure);
          } else {
            CompletableFuture<Channel> others = new CompletableFuture<>();
            others.whenComplete(
                (other, _) -> {
                  if (other != null) {
                    result.complete(other);
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
            connectInTurn(addresses.subList(1, addresses.size()), port, loop, setUp, others);
          }
        });
    try {
      connect(new InetSocketAddress(addresses.getFirst(), port), loop, setUp, first);
    } catch (RuntimeException failure) {
      first.completeExceptionally(failure);
    }
  }

  private void connect(
      SocketAddress address,
      EventLoop loop,
      Consumer<Channel> setUp,
      CompletableFuture<Channel> result) {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(loops.socketType(address))
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeouts.connectMillis())
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    setUp.accept(channel);
                  }
                });
    if (address instanceof InetSocketAddress) {
      bootstrap.option(ChannelOption.TCP_NODELAY, true).option(ChannelOption.SO_KEEPALIVE, true);
      if (from != null) {
        bootstrap.localAddress(from, 0);
      }
    }
    ChannelFuture connecting = bootstrap.connect(loops.forChannel(address));
    connecting.addListener(
        done -> {
          if (done.isSuccess()) {
            result.complete(connecting.channel());
          } else {
            result.completeExceptionally(done.cause());
          }
        });
  }
}
