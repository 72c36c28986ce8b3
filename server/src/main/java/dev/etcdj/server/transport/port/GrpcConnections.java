package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.call.HeldInput;
import dev.etcdj.server.transport.call.LoopScheduler;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.direct.DirectCalls;
import dev.etcdj.server.transport.direct.DirectMethods;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.HttpServerOptions;
import io.grpc.Attributes;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Sets up the HTTP/2 connections of a port, and keeps the set of those that are open.
final class GrpcConnections {
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final RequestBudget requests;
  private final int maxMessageBytes;
  private final DirectMethods direct;
  private final Set<CharSequence> unaryPaths;
  private final ClientPort.Limits limits;

  GrpcConnections(
      List<ServerServiceDefinition> services,
      RequestBudget requests,
      int maxMessageBytes,
      DirectMethods direct,
      ClientPort.Limits limits) {
    this.maxMessageBytes = maxMessageBytes;
    this.requests = requests;
    this.direct = direct;
    this.limits = limits;
    this.unaryPaths =
        services.stream()
            .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
            .filter(method -> method.getType() == MethodDescriptor.MethodType.UNARY)
            .map(method -> AsciiString.of("/" + method.getFullMethodName()))
            .collect(Collectors.toCollection(HashSet::new));
  }

  /// Builds the pipeline of a connection behind `first`, which has seen the HTTP/2 preface.
  ///
  /// @param routes null if the port serves only gRPC
  void start(
      ChannelHandlerContext first,
      GrpcCodec codec,
      Attributes ofPort,
      @Nullable HttpServerOptions routes) {
    Http2ConnectionHandler http2 = codec.handler();
    LoopScheduler.ConnectionSlices slices = LoopScheduler.of(first.executor()).newConnection();
    Channel channel = first.channel();
    HeldInput heads =
        new HeldInput(
            requests,
            channel,
            HeldInput.UNCOUNTED_HEADER_BYTES,
            () -> ConnectionLimit.end(channel, ConnectionCounts.End.FLOOD));
    FrameBatches reads = new FrameBatches(http2, slices, limits.floodClock(), heads);
    Attributes attributes =
        ofPort.toBuilder()
            .set(ConnectionAttributes.READ_PAUSES, reads::pauses)
            .set(ConnectionAttributes.STREAMS, SendProgress.install(codec, first.channel()))
            .build();
    ChannelPipeline pipeline = first.pipeline();
    Http2Connection.PropertyKey httpKey = http2.connection().newKey();
    RequestFlow flow = RequestFlow.install(codec, requests, maxMessageBytes, httpKey);
    FinishedStreams.install(http2, pipeline);
    // The limit holds once the client has confirmed it. If it held before, a client that begins
    // with more calls would lose its connection.
    http2.connection().remote().maxActiveStreams(Integer.MAX_VALUE);
    pipeline.addBefore(first.name(), null, new SmallWrites(slices));
    ChannelHandlerContext context = codec.start(first, attributes);
    pipeline.addAfter(first.name(), null, reads);

    // The frame listeners, in the order in which they see a frame.
    List<Runnable> listeners = new ArrayList<>();
    // Keeps the HPACK table small, and within the client's SETTINGS.
    listeners.add(() -> HeaderTableUpdates.install(http2));
    // Closes the connection if the client pings too often. Where etcd serves gRPC and HTTP with
    // TLS, Go's HTTP/2 server reads the pings, and accepts all.
    if (routes == null || pipeline.get(SslHandler.class) == null) {
      PingPolicy pings =
          new PingPolicy(http2, limits.grpc().keepaliveMinNanos(), limits.floodClock());
      listeners.add(() -> pipeline.addBefore(context.name(), null, pings));
    }
    // Delays the acknowledgement of the pings with which grpc-go measures the bandwidth.
    listeners.add(() -> pipeline.addBefore(context.name(), null, new BdpPings(http2)));
    // Serves the streams that are not gRPC. The listeners below see only gRPC calls.
    if (routes != null) {
      listeners.add(() -> HttpStreams.install(codec, httpKey, routes, requests, reads.allowance()));
    }
    // Refuses a call whose headers are invalid.
    listeners.add(() -> CallHeaders.install(codec));
    // Ends a call when its grpc-timeout has passed.
    listeners.add(() -> CallDeadlines.install(codec, unaryPaths));
    // Tells flow control which calls are unary, and what the others leave unread.
    listeners.add(() -> flow.markUnaryCalls(unaryPaths));
    // Serves the calls of the fast path.
    listeners.add(() -> DirectCalls.install(context, codec, direct, attributes));
    // SendProgress comes next, and counts window updates. It is installed above, because the codec
    // needs it to start. grpc-java's own listener comes last, and serves all other calls.
    installInReverse(listeners);

    ConnectionAbort.install(context, http2.connection());
    open.add(first.channel());
  }

  /// Installs the last listener first, because each one wraps the decoder's current listener.
  private static void installInReverse(List<Runnable> listeners) {
    listeners.reversed().forEach(Runnable::run);
  }

  /// Sends GOAWAY on each connection, and waits for at most `graceNanos` until that is done.
  void drain(long graceNanos) {
    open.close().awaitUninterruptibly(graceNanos, TimeUnit.NANOSECONDS);
  }

  /// Sends GOAWAY on each connection. It closes when its calls have ended.
  void goAway() {
    var _ = open.close();
  }

  /// Gives up each connection; its client sees the calls end as UNAVAILABLE.
  void abort() {
    open.forEach(ConnectionAbort::abort);
  }
}
