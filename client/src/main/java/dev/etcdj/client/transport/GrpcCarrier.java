package dev.etcdj.client.transport;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A connection per endpoint, calls spread over those that are up.
///
/// gRPC lets its pauses between connection attempts grow to two minutes, too long for a member that
/// restarts in a second: while no endpoint is connected the pause is cut to [#RECONNECT_MILLIS].
final class GrpcCarrier implements CallCarrier {
  private static final long RECONNECT_MILLIS = 250;

  private final ManagedChannel channel;

  private GrpcCarrier(ManagedChannel channel) {
    this.channel = channel;
    keepConnecting();
  }

  /// @param tls null: plain text
  /// @throws UncheckedIOException when a TLS file cannot be read
  static GrpcCarrier open(
      List<Endpoint> endpoints, Transport.Options options, @Nullable TlsOptions tls) {
    NettyChannelBuilder builder = builder(EndpointResolver.target(endpoints), tls);
    builder
        .eventLoopGroup(SharedEventLoops.shared())
        .channelType(NioSocketChannel.class)
        .withOption(
            ChannelOption.CONNECT_TIMEOUT_MILLIS,
            Math.toIntExact(options.connectTimeout().toMillis()));
    return open(builder, options);
  }

  /// To members in this JVM, without sockets.
  static GrpcCarrier local(List<String> endpoints, Transport.Options options) {
    return open(
        builder(LocalResolverProvider.target(endpoints), null)
            .eventLoopGroup(SharedEventLoops.local())
            .channelType(LocalChannel.class, LocalAddress.class),
        options);
  }

  private static GrpcCarrier open(NettyChannelBuilder builder, Transport.Options options) {
    builder
        .directExecutor()
        .keepAliveTime(options.pings().interval().toMillis(), TimeUnit.MILLISECONDS)
        .keepAliveTimeout(options.pings().timeout().toMillis(), TimeUnit.MILLISECONDS)
        .maxInboundMessageSize(options.limits().responseBytes())
        .disableServiceConfigLookUp()
        .defaultLoadBalancingPolicy("round_robin");
    return new GrpcCarrier(builder.build());
  }

  private static NettyChannelBuilder builder(String target, @Nullable TlsOptions tls) {
    if (tls == null) {
      return NettyChannelBuilder.forTarget(target).usePlaintext();
    }
    try {
      return NettyChannelBuilder.forTarget(target, tls.credentials());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Channel channel() {
    return channel;
  }

  @Override
  public ScheduledExecutorService scheduler() {
    return SharedEventLoops.shared().next();
  }

  /// Lets the next attempt start now, without the pause that failures have earned.
  @Override
  public void refused() {
    channel.resetConnectBackoff();
  }

  private void keepConnecting() {
    ConnectivityState state = channel.getState(false);
    if (state == ConnectivityState.SHUTDOWN) {
      return;
    }
    if (state == ConnectivityState.TRANSIENT_FAILURE) {
      var _ =
          SharedEventLoops.shared()
              .schedule(
                  () -> {
                    channel.resetConnectBackoff();
                    keepConnecting();
                  },
                  RECONNECT_MILLIS,
                  TimeUnit.MILLISECONDS);
    } else {
      channel.notifyWhenStateChanged(state, this::keepConnecting);
    }
  }

  @Override
  public boolean isClosed() {
    return channel.isShutdown();
  }

  /// Calls in flight end with CANCELED or UNAVAILABLE. Does not wait.
  @Override
  public void close() {
    channel.shutdownNow();
  }
}
