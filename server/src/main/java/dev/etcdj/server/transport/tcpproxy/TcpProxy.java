package dev.etcdj.server.transport.tcpproxy;

import dev.etcdj.server.transport.dial.ConnectRace;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Forwards each accepted connection to one target. A target that cannot be dialed becomes
/// inactive, and the connection goes to the next one. If no target is left, the connection is
/// closed. Source: etcd server/proxy/tcpproxy.
public final class TcpProxy implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpProxy.class);

  /// A host that drops packets must not hold a client for the kernel's two minutes.
  public static final int DIAL_TIMEOUT_MILLIS = 5_000;

  private final EventLoops loops;
  private final ProxyTargets targets;
  private final Listener listener;

  /// Starts listening.
  ///
  /// @param loops stay open at [#close]
  /// @param retryNanos the interval at which inactive targets are dialed; positive
  /// @param maxConnections the limit of client connections, as [ConnectionLimit] enforces it
  /// @throws IOException if `address` cannot be bound
  public TcpProxy(
      EventLoops loops,
      InetSocketAddress address,
      List<ProxyTarget> targets,
      long retryNanos,
      int maxConnections)
      throws IOException {
    this.loops = loops;
    this.targets = new ProxyTargets(targets);
    String name = address.getHostString() + ":" + address.getPort();
    this.listener =
        Listener.open(
            loops,
            new ListenPoint(name, address, List.of(), false),
            new ConnectionLimit("gateway", maxConnections, ConnectionCounts.NONE),
            ctx -> forward(ctx.channel(), Relay.on(ctx.channel()), new HashSet<>()));
    var _ =
        loops
            .group()
            .scheduleWithFixedDelay(
                this::retryInactive, retryNanos, retryNanos, TimeUnit.NANOSECONDS);
  }

  /// The address that it listens on, with the real port.
  public InetSocketAddress address() {
    return (InetSocketAddress) listener.address();
  }

  private void forward(Channel client, Relay relay, Set<ProxyTarget> tried) {
    ProxyTarget target = targets.next(tried).orElse(null);
    if (target == null || !client.isOpen()) {
      var _ = client.close();
      return;
    }
    tried.add(target);
    Future<Channel> dialed = dial(target, client.eventLoop());
    dialed.addListener(
        _ -> {
          if (dialed.isSuccess()) {
            activate(target);
            Relay.join(relay, Relay.on(dialed.getNow()));
            return;
          }
          if (targets.deactivate(target)) {
            warn(target, dialed.cause(), "deactivated endpoint");
          }
          forward(client, relay, tried);
        });
  }

  private void retryInactive() {
    for (ProxyTarget target : targets.inactive()) {
      Future<Channel> dialed = dial(target, loops.group().next());
      dialed.addListener(
          _ -> {
            if (dialed.isSuccess()) {
              var _ = dialed.getNow().close();
              activate(target);
            } else {
              warn(
                  target,
                  dialed.cause(),
                  "failed to activate endpoint (stay inactive for another interval)");
            }
          });
    }
  }

  private void activate(ProxyTarget target) {
    if (targets.activate(target)) {
      LOG.atInfo().addKeyValue("address", target.address()).log("activated");
    }
  }

  private static void warn(ProxyTarget target, Throwable cause, String message) {
    LOG.atWarn()
        .addKeyValue("address", target.address())
        .addKeyValue("error", cause.getMessage())
        .log(message);
  }

  /// Resolves the host for each connection, because a member may come back at another address.
  private Future<Channel> dial(ProxyTarget target, EventLoop loop) {
    Promise<Channel> result = loop.newPromise();
    CompletableFuture<Channel> winner = new CompletableFuture<>();
    var _ =
        winner.handle(
            (channel, failure) ->
                failure == null ? result.setSuccess(channel) : result.setFailure(failure));
    Thread.ofVirtual()
        .name("gateway-lookup")
        .start(
            () -> {
              try {
                ConnectRace.run(
                    loop,
                    ConnectRace.alternateFamilies(List.of(InetAddress.getAllByName(target.host()))),
                    TimeUnit.MILLISECONDS.toNanos(DIAL_TIMEOUT_MILLIS),
                    address -> connect(new InetSocketAddress(address, target.port()), loop),
                    winner);
              } catch (UnknownHostException e) {
                winner.completeExceptionally(e);
              }
            });
    return result;
  }

  private CompletableFuture<Channel> connect(InetSocketAddress address, EventLoop loop) {
    return ConnectRace.attempt(
        new Bootstrap()
            .group(loop)
            .channel(loops.socketType(address))
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, DIAL_TIMEOUT_MILLIS)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.AUTO_READ, false)
            .handler(new ChannelInboundHandlerAdapter())
            .connect(address));
  }

  /// Stops listening and closes all connections.
  @Override
  public void close() {
    listener.close();
  }
}
