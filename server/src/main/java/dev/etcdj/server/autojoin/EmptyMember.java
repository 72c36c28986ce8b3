package dev.etcdj.server.autojoin;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.peer.Dialer;
import dev.etcdj.server.transport.peer.HttpListeners;
import dev.etcdj.server.transport.peer.HttpPeerCalls;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// The ports and the thread of an [AutoJoinStart]. The peer port says that the member is empty, and
/// the metrics port that it is live but not ready.
public final class EmptyMember implements AutoCloseable {
  private static final int MAX_BODY_BYTES = 64 << 10;

  /// The member's TLS settings, and how it dials its peers.
  ///
  /// @param close releases them
  public record Network(
      Tls peers, Tls clients, Function<EventLoops, Dialer> dialer, Runnable close) {}

  /// Makes an [EmptyMember], which loads the certificates.
  @FunctionalInterface
  public interface Opener {
    EmptyMember open() throws StartException;
  }

  private final ServerConfig config;
  private final Network network;
  private final LongSupplier nanoClock;
  private final LongSupplier random;
  private final EventLoops loops;
  private final CompletableFuture<StartPlan> failure = new CompletableFuture<>();
  private final AgentThreads threads = new AgentThreads(failure::completeExceptionally);
  private final List<HttpListeners> listeners = new ArrayList<>();

  /// @param random uniformly distributed, and different in every process
  public EmptyMember(
      ServerConfig config, Network network, LongSupplier nanoClock, LongSupplier random) {
    this.config = config;
    this.network = network;
    this.nanoClock = nanoClock;
    this.random = random;
    this.loops = new EventLoops("peer", 1, config.peers().isLocal());
  }

  /// Blocks until the member may open its storage, or the thread is interrupted.
  StartPlan await(JoinContext context) throws IOException, StartException {
    Wakeup wakeup = new Wakeup();
    Timers timers = new Timers(nanoClock, wakeup);
    PeerCalls calls = new HttpPeerCalls(new PeerClient(network.dialer().apply(loops)));
    AutoJoinStart start = new AutoJoinStart(config, context, calls, timers, random);
    CompletableFuture<StartPlan> plan = start.run();
    if (!plan.isDone()) {
      listen(start);
      threads.drive(timers, wakeup);
    }
    try {
      return plan.applyToEither(failure, Function.identity()).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while waiting to join a cluster", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StartException refusal) {
        throw refusal;
      }
      throw new IllegalStateException("auto-join has failed", e.getCause());
    }
  }

  private void listen(AutoJoinStart start) throws IOException {
    Router peers = new Router();
    peers.add(
        "POST",
        JoinMessages.STATUS_PATH,
        new Route.Buffered(
            MAX_BODY_BYTES,
            call -> {
              CompletableFuture<HttpReply> reply = new CompletableFuture<>();
              start.serveStatus(
                  call.body(),
                  (status, body) -> reply.complete(HttpReply.of(status, "application/json", body)));
              return reply;
            }));
    listen(
        "peer",
        ListenPoint.of(config.peers().urls(), config.peers().sharedPorts()),
        network.peers(),
        peers);
    Router probes = new Router();
    probes.add("*", "/livez", constant(200, "ok"));
    for (String path : List.of("/readyz", "/health")) {
      probes.add("*", path, constant(503, "this member has not joined a cluster yet"));
    }
    listen(
        "metrics",
        ListenPoint.of(config.http().metricsUrls(), config.clients().sharedPorts()),
        network.clients(),
        probes);
  }

  private static Route constant(int status, String text) {
    return new Route.Buffered(
        MAX_BODY_BYTES, _ -> CompletableFuture.completedFuture(HttpReply.error(status, text)));
  }

  private void listen(String port, List<ListenPoint> points, Tls tls, Router router)
      throws IOException {
    listeners.add(HttpListeners.whileStarting(port, loops, points, tls, router));
  }

  @Override
  public void close() {
    listeners.forEach(HttpListeners::close);
    threads.close();
    loops.close();
    network.close().run();
  }
}
