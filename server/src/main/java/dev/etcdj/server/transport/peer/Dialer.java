package dev.etcdj.server.transport.peer;

import dev.etcdj.server.config.Urls;
import dev.etcdj.server.transport.dial.ConnectRace;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.tls.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.local.LocalAddress;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Opens connections to peer URLs. Host names are looked up off the event loops, because a slow
/// name server would otherwise stop heartbeats to everybody. The URLs of a member, and the
/// addresses of each name, take part in a [ConnectRace].
public final class Dialer {
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  private static final AttributeKey<URI> URL = AttributeKey.valueOf(Dialer.class, "url");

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

  /// The URL at which a dialed channel is connected.
  static URI urlOf(Channel channel) {
    return channel.attr(URL).get();
  }

  /// Connects to `url` for a caller that has no timeout of its own.
  CompletableFuture<Channel> dial(URI url, EventLoop loop, Consumer<Channel> setUp) {
    return dial(List.of(url), loop, Long.MAX_VALUE, setUp);
  }

  /// Connects to one of `urls` on `loop`. What is written before a TLS handshake is over waits for
  /// it.
  ///
  /// @param callerNanos the caller's timeout. An attempt gets at most three quarters of it.
  /// @param setUp adds the handlers; called once, on the loop, when the channel is connected and
  ///     before anything is read. The handlers may not see `channelActive`.
  /// @return the connection, or why there is none
  CompletableFuture<Channel> dial(
      List<URI> urls, EventLoop loop, long callerNanos, Consumer<Channel> setUp) {
    long nanos =
        Math.min(TimeUnit.MILLISECONDS.toNanos(timeouts.connectMillis()), callerNanos / 4 * 3);
    CompletableFuture<Channel> connected = new CompletableFuture<>();
    CompletableFuture<Channel> result = new CompletableFuture<>();
    connected.whenComplete(
        (channel, failure) -> {
          if (failure == null) {
            secure(channel).whenComplete((_, noTls) -> setUp(channel, noTls, setUp, result));
          } else {
            result.completeExceptionally(failure);
          }
        });
    ConnectRace.run(loop, urls, nanos, url -> connect(url, loop, nanos), connected);
    return result;
  }

  private CompletableFuture<Void> secure(Channel channel) {
    URI url = urlOf(channel);
    try {
      return switch (url.getScheme()) {
        case "unixs" -> tls.dial(channel, "localhost", 0);
        case "https" -> tls.dial(channel, Urls.host(url), port(url));
        default -> CompletableFuture.completedFuture(null);
      };
    } catch (RuntimeException | OutOfMemoryError failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  private static void setUp(
      Channel channel,
      @Nullable Throwable noTls,
      Consumer<Channel> setUp,
      CompletableFuture<Channel> result) {
    try {
      if (noTls != null) {
        Throwable cause = noTls instanceof CompletionException ? noTls.getCause() : noTls;
        throw cause instanceof IOException known ? known : new IOException(cause);
      }
      if (!channel.isActive()) {
        // The caller's handlers might never see `channelInactive`.
        throw new IOException("connection closed by the peer");
      }
      setUp.accept(channel);
      result.complete(channel);
    } catch (IOException | RuntimeException | OutOfMemoryError failure) {
      result.completeExceptionally(failure);
      channel.close();
    }
  }

  private static int port(URI url) {
    return Urls.port(url, url.getScheme().equals("https") ? HTTPS_PORT : HTTP_PORT);
  }

  private CompletableFuture<Channel> connect(URI url, EventLoop loop, long nanos) {
    if (Urls.isLocal(url)) {
      return connect(url, new LocalAddress(url.getRawAuthority()), loop, nanos);
    }
    if (url.getScheme().startsWith("unix")) {
      String file = url.getRawAuthority() == null ? "" : url.getRawAuthority();
      return connect(url, UnixDomainSocketAddress.of(file + url.getPath()), loop, nanos);
    }
    if (Urls.host(url).isEmpty()) {
      return CompletableFuture.failedFuture(
          new UnknownHostException("cannot dial " + url + ": it has no host"));
    }
    CompletableFuture<Channel> result = new CompletableFuture<>();
    names
        .addressesOf(Urls.host(url))
        .whenComplete(
            (addresses, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
                return;
              }
              ConnectRace.run(
                  loop,
                  ConnectRace.alternateFamilies(addresses),
                  nanos,
                  address -> connect(url, new InetSocketAddress(address, port(url)), loop, nanos),
                  result);
            });
    return result;
  }

  private CompletableFuture<Channel> connect(
      URI url, SocketAddress address, EventLoop loop, long nanos) {
    int millis = Math.clamp(TimeUnit.NANOSECONDS.toMillis(nanos), 1, Integer.MAX_VALUE);
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(loops.socketType(address))
            .attr(URL, url)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, millis)
            .handler(new ChannelInboundHandlerAdapter());
    if (address instanceof InetSocketAddress) {
      bootstrap.option(ChannelOption.TCP_NODELAY, true).option(ChannelOption.SO_KEEPALIVE, true);
      if (from != null) {
        bootstrap.localAddress(from, 0);
      }
    }
    return ConnectRace.attempt(bootstrap.connect(loops.forChannel(address)));
  }
}
