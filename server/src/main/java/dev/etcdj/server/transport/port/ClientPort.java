package dev.etcdj.server.transport.port;

import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.call.Gzip;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.direct.DirectMethods;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.grpcnetty.MessageBuffers;
import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import io.grpc.CompressorRegistry;
import io.grpc.DecompressorRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The port clients use: gRPC and HTTP on the same sockets.
/// Services run on the event loops and must not block there.
public final class ClientPort implements AutoCloseable {
  /// How long the head of an HTTP/1 request may take (LIM-12).
  public static final long HEADER_NANOS = TimeUnit.MINUTES.toNanos(5);

  private static final int GRPC_OVERHEAD_BYTES = 512 << 10;
  // gRPC's own bound stands this far above ours, so that a request that is a little too long is
  // refused with the text clients know; beyond it the library's text has to do.
  static final int REFUSED_BYTES = 8 << 20;
  private static final int MAX_METADATA_BYTES = 1 << 20;
  // Also counts the streams that we reset because of what the client sends.
  private static final int MAX_RESETS = 30_000;
  private static final int RESET_WINDOW_SECONDS = 10;

  private final List<Server> servers = new ArrayList<>();
  private final ChannelGroup httpConnections =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  private final GrpcConnections grpcConnections;

  private ClientPort(GrpcConnections grpcConnections) {
    this.grpcConnections = grpcConnections;
  }

  /// Limits of the port.
  ///
  /// @param connections on all URLs together
  /// @param maxRequestBytes of one proposal (LIM-1); messages may be 512 KiB longer (LIM-2)
  /// @param grpc pings and streams (LIM-4, LIM-5, LIM-6)
  /// @param firstBytesNanos how long a connection may take to say what it speaks
  /// @param headerNanos how long the head of an HTTP/1 request may take (LIM-12)
  /// @param floodClock refills the [FrameAllowance] of each connection, and times its pings; in
  ///     nanoseconds
  public record Limits(
      ConnectionLimit connections,
      int maxRequestBytes,
      GrpcConfig grpc,
      long firstBytesNanos,
      long headerNanos,
      LongSupplier floodClock) {

    /// With the times that hold for every member.
    public Limits(ConnectionLimit connections, int maxRequestBytes, GrpcConfig grpc) {
      this(
          connections,
          maxRequestBytes,
          grpc,
          TimeUnit.SECONDS.toNanos(10),
          HEADER_NANOS,
          System::nanoTime);
    }
  }

  /// What is served.
  ///
  /// @param router for HTTP; null when there are other ports for that
  /// @param tracers are told of each call
  /// @param memory for the requests that gRPC connections read
  /// @param fastPath whether unary calls and keepalives bypass grpc-java's server
  public record Served(
      List<ServerServiceDefinition> services,
      @Nullable Router router,
      List<ServerStreamTracer.Factory> tracers,
      RequestBudget memory,
      boolean fastPath) {}

  /// Begins to serve on all sockets.
  ///
  /// @param tls needed where an address takes TLS
  public static ClientPort serve(
      EventLoops loops, List<BoundSocket> sockets, @Nullable Tls tls, Served served, Limits limits)
      throws IOException {
    int maxBytes = limits.maxRequestBytes + GRPC_OVERHEAD_BYTES;
    List<ServerServiceDefinition> services =
        served.services.stream()
            .map(each -> GoStyleServices.wrap(each, maxBytes, served.memory))
            .toList();
    DirectMethods direct =
        new DirectMethods(
            served.fastPath ? services : List.of(),
            served.tracers,
            bytes -> GoStyleServices.tooLong(bytes, maxBytes));
    ClientPort port =
        new ClientPort(new GrpcConnections(services, served.memory, maxBytes, direct, limits));
    for (BoundSocket socket : sockets) {
      ListenPoint point = socket.point();
      HttpServerOptions options =
          served.router == null
              ? null
              : new HttpServerOptions(served.router, limits.headerNanos, served.memory);
      var negotiator =
          new PortNegotiator(
              point,
              tls,
              options,
              port.httpConnections,
              port.grpcConnections,
              limits.firstBytesNanos);
      try {
        port.servers.add(server(loops, socket, negotiator, served, limits, services).start());
      } catch (IOException failure) {
        port.close();
        Throwable cause = failure.getCause() != null ? failure.getCause() : failure;
        throw new IOException(
            "cannot listen on " + point.name() + ": " + cause.getMessage(), failure);
      }
    }
    return port;
  }

  private static Server server(
      EventLoops loops,
      BoundSocket socket,
      PortNegotiator negotiator,
      Served served,
      Limits limits,
      List<ServerServiceDefinition> services) {
    ListenPoint point = socket.point();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                loops.forChannel(point.address()), GrpcCodec.credentials(negotiator::newHandler))
            .bossEventLoopGroup(loops.acceptor())
            .workerEventLoopGroup(loops.group())
            .channelFactory(limits.connections.listener(socket))
            .withChildOption(ChannelOption.ALLOCATOR, MessageBuffers.INSTANCE)
            .directExecutor()
            .flowControlWindow(RequestBudget.WINDOW_BYTES)
            // Counts from accept to the HTTP/2 preface, which an HTTP/1 connection never sends;
            // the negotiator has its own.
            .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
            .maxInboundMessageSize(limits.maxRequestBytes + GRPC_OVERHEAD_BYTES + REFUSED_BYTES)
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
            .fallbackHandlerRegistry(GoStyleServices.fallback(served.services));
    if (point.address() instanceof InetSocketAddress) {
      builder
          .withChildOption(ChannelOption.TCP_NODELAY, true)
          .withChildOption(ChannelOption.SO_KEEPALIVE, true);
    }
    CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
    compressors.register(Gzip.FAST);
    builder
        .compressorRegistry(compressors)
        .decompressorRegistry(DecompressorRegistry.getDefaultInstance().with(Gzip.FAST, true));
    bound(builder, limits.grpc);
    builder.addServices(services);
    served.tracers.forEach(builder::addStreamTracerFactory);
    return builder.build();
  }

  /// Pings and streams. [PingPolicy] judges the client's pings. Without an interval or a time limit
  /// of its own, the server does not ping.
  private static void bound(NettyServerBuilder builder, GrpcConfig grpc) {
    builder
        .maxConcurrentCallsPerConnection(
            Math.clamp(grpc.maxConcurrentStreams(), 1, Integer.MAX_VALUE))
        .permitKeepAliveTime(0, TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(true);
    if (grpc.keepaliveIntervalNanos() > 0 && grpc.keepaliveTimeoutNanos() > 0) {
      builder
          .keepAliveTime(grpc.keepaliveIntervalNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(grpc.keepaliveTimeoutNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /// Where it listens, with real ports.
  public List<SocketAddress> addresses() {
    return servers.stream()
        .<SocketAddress>map(server -> server.getListenSockets().getFirst())
        .toList();
  }

  /// Has the HTTP/2 clients connect again; their running calls may finish. Does not block.
  public void goAway() {
    grpcConnections.goAway();
  }

  /// Takes no more connections and has clients open no more calls on those they have; the calls
  /// that run may finish. Blocks until they have: `graceNanos` at most for those of
  /// gRPC, and as long again for the others.
  ///
  /// @param endStreams ends the calls that would never finish. Their clients know by then that this
  ///     server is going away, so they do not come back to it
  public void drain(Runnable endStreams, long graceNanos) {
    servers.forEach(Server::shutdown);
    grpcConnections.drain(graceNanos);
    httpConnections.close();
    endStreams.run();
    try {
      for (Server server : servers) {
        server.awaitTermination(graceNanos / servers.size(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    httpConnections.newCloseFuture().awaitUninterruptibly(graceNanos, TimeUnit.NANOSECONDS);
  }

  /// Ends everything at once: what still runs ends with its connection (see [ConnectionAbort]).
  @Override
  public void close() {
    grpcConnections.abort();
    servers.forEach(Server::shutdownNow);
    for (Channel connection : httpConnections) {
      // From the head of the pipeline on, past what would wait for an answer.
      connection.pipeline().firstContext().close();
    }
    httpConnections.newCloseFuture().awaitUninterruptibly(1, TimeUnit.SECONDS);
  }
}
