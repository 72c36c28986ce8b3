package dev.etcdj.server.member;

import dev.etcdj.server.autojoin.JoinMessages;
import dev.etcdj.server.autojoin.Joiner;
import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.cluster.peer.Dialer;
import dev.etcdj.server.cluster.peer.PeerCalls;
import dev.etcdj.server.cluster.peer.PeerClient;
import dev.etcdj.server.cluster.propose.Timers;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.statemachine.agent.AgentThreads;
import dev.etcdj.server.statemachine.agent.Wakeup;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// The ports and the thread of a [Joiner]. The peer port says that the member is empty, and the
/// metrics port that it is live but not ready.
final class EmptyMember implements AutoCloseable {
  private static final int MAX_CONNECTIONS = 128;
  private static final int MAX_BODY_BYTES = 64 << 10;
  private static final long READ_TIMEOUT_NANOS = 5_000_000_000L;

  private final ServerConfig config;
  private final Certificates certificates;
  private final EventLoops loops;
  private final CompletableFuture<Joiner.Decision> failure = new CompletableFuture<>();
  private final AgentThreads threads = new AgentThreads(failure::completeExceptionally);
  private final List<Listener> listeners = new ArrayList<>();
  private final Joiner joiner;

  EmptyMember(ServerConfig config, WantedSize size) throws StartException {
    this.config = config;
    this.certificates = Certificates.load(config, InstantSource.system());
    this.loops = new EventLoops("peer", 1, config.peers().isLocal());
    Dialer dialer = MemberParts.dialer(config, loops, certificates);
    Wakeup wakeup = new Wakeup();
    Timers timers = new Timers(RunningMember.SYSTEM_CLOCK, wakeup);
    this.joiner =
        new Joiner(
            config,
            PeerCalls.by(new PeerClient(dialer)),
            size,
            timers,
            new SecureRandom()::nextLong);
    threads.drive(timers, wakeup);
  }

  void listen() throws IOException {
    Router peers = new Router();
    peers.add(
        "POST",
        JoinMessages.STATUS_PATH,
        new Route.Buffered(
            MAX_BODY_BYTES,
            call -> {
              CompletableFuture<HttpReply> reply = new CompletableFuture<>();
              joiner.serveStatus(
                  call.body(),
                  (status, body) -> reply.complete(HttpReply.of(status, "application/json", body)));
              return reply;
            }));
    listen(
        "peer",
        ListenPoint.of(config.peers().urls(), config.peers().sharedPorts()),
        certificates.peers(),
        peers);
    Router probes = new Router();
    probes.add("*", "/livez", constant(200, "ok"));
    for (String path : List.of("/readyz", "/health")) {
      probes.add("*", path, constant(503, "this member has not joined a cluster yet"));
    }
    listen(
        "metrics",
        ListenPoint.of(config.http().metricsUrls(), config.clients().sharedPorts()),
        certificates.clients(),
        probes);
  }

  private static Route constant(int status, String text) {
    return new Route.Buffered(
        MAX_BODY_BYTES, _ -> CompletableFuture.completedFuture(HttpReply.error(status, text)));
  }

  private void listen(String port, List<ListenPoint> points, Tls tls, Router router)
      throws IOException {
    ConnectionLimit limit = new ConnectionLimit(port, MAX_CONNECTIONS, ConnectionCounts.NONE);
    HttpServerOptions options = new HttpServerOptions(router, READ_TIMEOUT_NANOS);
    for (ListenPoint point : points) {
      listeners.add(
          Listener.open(
              loops,
              point,
              limit,
              ctx -> {
                if (point.takesTls()) {
                  tls.accept(ctx.pipeline(), point.takesPlain());
                }
                HttpServerHandler.install(ctx, options);
              }));
    }
  }

  /// Blocks until the member may join or form a cluster, or the thread is interrupted.
  Joiner.Decision decide(long delayNanos) throws StartException {
    CompletableFuture<Joiner.Decision> decision = failure.copy();
    joiner.start(delayNanos, decision::complete);
    try {
      return decision.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while waiting to join a cluster", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("auto-join has failed", e.getCause());
    }
  }

  @Override
  public void close() {
    listeners.forEach(Listener::close);
    threads.close();
    loops.close();
    certificates.close();
  }
}
