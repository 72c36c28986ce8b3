package dev.etcdj.server.member;

import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.api.gateway.Gateway;
import dev.etcdj.server.api.grpc.GrpcHealth;
import dev.etcdj.server.api.grpc.GrpcServices;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.debug.DebugVars;
import dev.etcdj.server.observability.debug.FlightRecordings;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HealthEndpoints;
import dev.etcdj.server.transport.http.HealthProbe;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.http.WebAccess;
import dev.etcdj.server.transport.port.ClientPort;
import dev.etcdj.server.transport.tls.Tls;
import io.grpc.ServerStreamTracer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The ports for clients: gRPC services and HTTP endpoints, from the moment the member is known to
/// the cluster, and those for health and metrics alone, from the start.
final class ClientListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientListener.class);
  // On ports of their own they do not fail for want of a place among the clients.
  private static final int MAX_PROBES = 32;

  private static final long CHECKS_PER_GOAWAY = 5_000_000_000L / MemberHealth.PERIOD_NANOS;

  private final ServerConfig config;
  private final int maxRequestBytes;
  private final Tls tls;
  private final GrpcServices services;
  private final GrpcHealth grpcHealth;
  private final Metrics metrics;
  private final List<ServerStreamTracer.Factory> tracers;
  private final ConnectionLimit connections;
  private final ConnectionLimit probes;
  private final RequestMemory memory;
  private final Router router;
  private final Router metricsRouter = new Router();
  private final List<Listener> httpListeners = new ArrayList<>();
  private final ClientSockets sockets;
  private final EventLoops loops;
  // The timers read it without the monitor, which a drain holds for long.
  private volatile @Nullable ClientPort port;
  // Owned by the timers.
  private long sheddingChecks;
  private boolean closed;

  // Read by health checks on the event loops.
  private volatile boolean serving;

  /// @param maxConnections what the file descriptors allow; the memory may allow fewer
  ClientListener(
      MemberContext context,
      ClientSockets sockets,
      PeerNetwork network,
      ClientServices rpcs,
      Observability observability,
      int maxConnections) {
    this.config = context.config();
    this.maxRequestBytes =
        context.memory().sizeLimits().maxRequestBytes(config.limits().maxRequestBytes());
    this.sockets = sockets;
    this.loops = sockets.loops;
    this.tls = network.certificates.clients();
    this.metrics = observability.metrics;
    this.connections =
        new ConnectionLimit(
            "client",
            Math.min(maxConnections, context.memory().clientConnections()),
            new PooledConnections(context.memory().pool(), metrics.connections("client")));
    this.probes = new ConnectionLimit("metrics", MAX_PROBES, metrics.connections("metrics"));
    this.services = rpcs.grpc;
    this.grpcHealth = rpcs.health;
    this.tracers = observability.grpcTracers();
    this.memory = rpcs.all.admission().requests();
    StatusReporter status = rpcs.all.status();
    this.router =
        new Router(new WebAccess(config.http().corsOrigins(), config.http().hostWhitelist()));
    boolean withholds = config.cluster().autoJoin().enabled() || config.auth().file() != null;
    List<EventLoops> watched = List.of(network.loops, loops);
    // A probe that is answered on a client port shows by itself that the port serves.
    new HealthEndpoints(new Health(status, watched, () -> false, () -> true), metrics)
        .addTo(router);
    new HealthEndpoints(
            new Health(status, watched, () -> withholds && !serving, () -> serving), metrics)
        .addTo(metricsRouter);
    Route scrape = metrics.route(task -> Thread.ofVirtual().name("scrape").start(task));
    for (Router each : List.of(router, metricsRouter)) {
      each.add("*", "/metrics", scrape);
    }
    router.add("GET", "/version", rpcs.versions.route());
    router.add("GET", "/debug/vars", new DebugVars(status::status).route());
    if (config.http().profiling()) {
      FlightRecordings recordings =
          new FlightRecordings(task -> Thread.ofVirtual().name("flight-recording").start(task));
      router.add("POST", "/debug/jfr", recordings.route());
    }
    if (config.http().gateway()) {
      new Gateway(rpcs.all, maxRequestBytes, metrics.grpc()).addTo(router);
    }
  }

  /// Health and metrics are asked for before the member is ready, too.
  synchronized void listenForMetrics() throws IOException {
    for (ListenPoint point :
        ListenPoint.of(config.http().metricsUrls(), config.clients().sharedPorts())) {
      Listener listener = listenForHttp(BoundSocket.bind(loops, point), probes, metricsRouter);
      LOG.atInfo()
          .addKeyValue(
              "address",
              point.urls().getFirst().getScheme() + "://" + name(point, listener.address()))
          .log("serving metrics");
    }
  }

  /// Begins to accept clients, first those that have waited.
  synchronized void serve() throws IOException {
    if (closed) {
      return;
    }
    metrics.grpc().serve(services.definitions());
    boolean alone = config.http().urls().isEmpty();
    grpcHealth.setServing(true);
    ClientPort opened =
        ClientPort.serve(
            loops,
            sockets.grpc,
            tls,
            new ClientPort.Served(
                services.definitions(),
                alone ? router : null,
                tracers,
                memory,
                config.features().has(Feature.GRPC_FAST_PATH)),
            new ClientPort.Limits(connections, maxRequestBytes, config.grpc()));
    port = opened;
    List<SocketAddress> http = new ArrayList<>();
    for (BoundSocket socket : sockets.http) {
      http.add(listenForHttp(socket, connections, router).address());
    }
    serving = true;
    for (int i = 0; i < sockets.grpc.size(); i++) {
      tell(sockets.grpc.get(i).point(), alone ? "grpc+http" : "grpc", opened.addresses().get(i));
    }
    for (int i = 0; i < http.size(); i++) {
      tell(sockets.http.get(i).point(), "http", http.get(i));
    }
  }

  private Listener listenForHttp(BoundSocket socket, ConnectionLimit limit, Router served)
      throws IOException {
    HttpServerOptions options = new HttpServerOptions(served, ClientPort.HEADER_NANOS, memory);
    Listener listener = Listener.openHttp(loops, socket, limit, tls, options);
    httpListeners.add(listener);
    return listener;
  }

  private static void tell(ListenPoint point, String traffic, SocketAddress real) {
    LOG.info("ready to serve client requests");
    if (point.takesPlain()) {
      LOG.atInfo()
          .addKeyValue("traffic", traffic)
          .addKeyValue("address", name(point, real))
          .log("serving client traffic insecurely; this is strongly discouraged!");
    }
    if (point.takesTls()) {
      LOG.atInfo()
          .addKeyValue("traffic", traffic)
          .addKeyValue("address", name(point, real))
          .log("serving client traffic securely");
    }
  }

  /// As configured, with the real port in place of port 0.
  private static String name(ListenPoint point, SocketAddress real) {
    return real instanceof InetSocketAddress address
        ? point.name().replaceFirst(":0$", ":" + address.getPort())
        : point.name();
  }

  /// Where it listens for gRPC by TCP, with real ports; empty before [#serve].
  synchronized List<InetSocketAddress> addresses() {
    return port == null
        ? List.of()
        : port.addresses().stream()
            .filter(InetSocketAddress.class::isInstance)
            .map(InetSocketAddress.class::cast)
            .toList();
  }

  /// A client behind a TCP load balancer reaches another member only on a new connection. The
  /// balancer needs a while to notice the failing probe, so GOAWAY is repeated.
  void setShedding(boolean sheds) {
    ClientPort opened = port;
    if (!sheds) {
      sheddingChecks = 0;
    } else if (opened != null && sheddingChecks++ % CHECKS_PER_GOAWAY == 0) {
      opened.goAway();
    }
  }

  /// Ends what clients have here so that they go on elsewhere. Blocks for `graceNanos` at most.
  synchronized void drain(long graceNanos) {
    closed = true;
    serving = false;
    if (port == null) {
      sockets.unbind();
    } else {
      port.drain(services::drain, graceNanos);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (port != null) {
      port.close();
    }
    httpListeners.forEach(Listener::close);
    sockets.close();
  }

  /// Also counts the open connections in the memory pool.
  private record PooledConnections(MemoryPool pool, ConnectionCounts counts)
      implements ConnectionCounts {
    @Override
    public void open(int change) {
      pool.addConnections(change);
      counts.open(change);
    }

    @Override
    public void ended(End why) {
      counts.ended(why);
    }
  }

  private record Health(
      StatusReporter status,
      List<EventLoops> loops,
      BooleanSupplier withheld,
      BooleanSupplier serving)
      implements HealthProbe {
    @Override
    public boolean withholdsClientPorts() {
      return withheld.getAsBoolean();
    }

    @Override
    public @Nullable String stalledLoop() {
      for (EventLoops each : loops) {
        String stalled = each.stalledLoop();
        if (stalled != null) {
          return stalled;
        }
      }
      return null;
    }

    @Override
    public List<String> alarms() {
      return status.alarms().stream().map(alarm -> alarm.getAlarm().name()).toList();
    }

    @Override
    public @Nullable String shortage() {
      return status.shortage();
    }

    @Override
    public boolean hasLeader() {
      return status.hasLeader();
    }

    @Override
    public boolean isLearner() {
      return status.isPlainLearner();
    }

    @Override
    public CompletableFuture<Void> read(boolean linearizable) {
      CompletableFuture<Void> ready =
          linearizable
              ? status.linearizableRead().thenRun(this::requireServing)
              : CompletableFuture.completedFuture(null);
      return ready.thenRun(status::serializableRead);
    }

    /// The metrics port can read before the client ports accept. Liveness checks do not ask this.
    private void requireServing() {
      if (!serving.getAsBoolean()) {
        throw new IllegalStateException("the client ports do not serve");
      }
    }
  }
}
