package dev.etcdj.client.internal;

import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TlsOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A connection per endpoint, calls spread over those that are up.
///
/// gRPC lets its pauses between connection attempts grow to two minutes, too long for a member that
/// restarts in a second: while no endpoint is connected the pause is cut to [#RECONNECT_MILLIS].
final class GrpcCarrier {
  private static final long RECONNECT_MILLIS = 250;

  /// One for each type of socket that the endpoints have.
  private final List<ManagedChannel> channels;

  private final Channel channel;
  private final EndpointList hosts;
  private final EndpointList files;
  private final int localMembers;
  private final boolean secure;

  private GrpcCarrier(
      List<ManagedChannel> channels,
      EndpointList hosts,
      EndpointList files,
      int localMembers,
      boolean secure) {
    this.secure = secure;
    this.hosts = hosts;
    this.files = files;
    this.localMembers = localMembers;
    this.channels = channels;
    this.channel = channels.size() == 1 ? channels.getFirst() : new MixedChannel(channels);
    channels.forEach(GrpcCarrier::keepConnecting);
  }

  /// @param tls null: plain text
  /// @throws UncheckedIOException when a TLS file cannot be read
  static GrpcCarrier open(
      List<Endpoint> endpoints, Transport.Options options, @Nullable TlsOptions tls) {
    ChannelCredentials credentials = credentials(tls);
    EndpointList hosts =
        EndpointList.open(endpoints.stream().filter(e -> e.socketFile().isEmpty()).toList());
    EndpointList files =
        EndpointList.open(endpoints.stream().filter(e -> e.socketFile().isPresent()).toList());
    List<NettyChannelBuilder> builders = new ArrayList<>();
    if (!hosts.endpoints().isEmpty()) {
      builders.add(
          NettyChannelBuilder.forTarget(EndpointResolver.target(hosts), credentials)
              .channelType(NioSocketChannel.class));
    }
    if (!files.endpoints().isEmpty()) {
      builders.add(
          NettyChannelBuilder.forTarget(EndpointResolver.target(files), credentials)
              // Without an address type, gRPC does not compare it with those of the resolver.
              .channelType(NioDomainSocketChannel.class, null)
              // gRPC sets this TCP option, and Netty would log a warning for each connection.
              .withOption(ChannelOption.SO_KEEPALIVE, null));
    }
    int connectMillis = Math.clamp(options.connectTimeout().toMillis(), 0, Integer.MAX_VALUE);
    for (NettyChannelBuilder builder : builders) {
      builder
          .eventLoopGroup(SharedEventLoops.shared())
          .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis);
    }
    return new GrpcCarrier(
        builders.stream().map(builder -> build(builder, options)).toList(),
        hosts,
        files,
        0,
        tls != null);
  }

  /// To members in this JVM, without sockets.
  static GrpcCarrier local(List<String> endpoints, Transport.Options options) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(LocalResolverProvider.target(endpoints))
            .usePlaintext()
            .eventLoopGroup(SharedEventLoops.local())
            .channelType(LocalChannel.class, LocalAddress.class);
    EndpointList none = EndpointList.open(List.of());
    return new GrpcCarrier(List.of(build(builder, options)), none, none, endpoints.size(), false);
  }

  private static ManagedChannel build(NettyChannelBuilder builder, Transport.Options options) {
    Pings pings = options.pings();
    if (pings.interval().isPositive()) {
      builder.keepAliveTime(pings.interval().toNanos(), TimeUnit.NANOSECONDS);
    }
    if (pings.timeout().isPositive()) {
      builder.keepAliveTimeout(pings.timeout().toNanos(), TimeUnit.NANOSECONDS);
    }
    return builder
        .directExecutor()
        .maxInboundMessageSize(options.limits().responseBytes())
        .disableServiceConfigLookUp()
        .defaultLoadBalancingPolicy(MemberBalancer.POLICY)
        .build();
  }

  private static ChannelCredentials credentials(@Nullable TlsOptions tls) {
    try {
      return tls == null ? InsecureChannelCredentials.create() : tls.credentials();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Where calls are made. They wait for a connection.
  Channel channel() {
    return channel;
  }

  /// A single thread: for timers, and for state that must have one owner.
  ScheduledExecutorService scheduler() {
    return SharedEventLoops.shared().next();
  }

  /// Lets the next attempt start now, without the pause that failures have earned.
  void refused() {
    channels.forEach(ManagedChannel::resetConnectBackoff);
  }

  private static void keepConnecting(ManagedChannel channel) {
    ConnectivityState state = channel.getState(false);
    if (state == ConnectivityState.SHUTDOWN) {
      return;
    }
    if (state == ConnectivityState.TRANSIENT_FAILURE) {
      var unused =
          SharedEventLoops.shared()
              .schedule(
                  () -> {
                    channel.resetConnectBackoff();
                    keepConnecting(channel);
                  },
                  RECONNECT_MILLIS,
                  TimeUnit.MILLISECONDS);
    } else {
      channel.notifyWhenStateChanged(state, () -> keepConnecting(channel));
    }
  }

  void setMemberUrls(List<String> urls) {
    List<Endpoint> usable = new ArrayList<>();
    for (String url : urls) {
      try {
        if (url.startsWith(secure ? "https://" : "http://")) {
          usable.add(Endpoint.parse(url));
        }
      } catch (IllegalArgumentException e) {
        // One member's malformed URL must not hide the other members.
      }
    }
    hosts.setDiscovered(usable);
  }

  int addresses() {
    return hosts.addresses() + files.addresses() + localMembers;
  }

  boolean isClosed() {
    return channels.getFirst().isShutdown();
  }

  /// Calls in flight end with CANCELED or UNAVAILABLE. Does not wait.
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    hosts.close();
    files.close();
  }
}
