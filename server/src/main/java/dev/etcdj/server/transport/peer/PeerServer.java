package dev.etcdj.server.transport.peer;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.http.Versions;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/// The peer port: raft traffic, the member list and the version, and what other packages add
/// (CLUS-114). One per member, on all its peer URLs.
public final class PeerServer implements AutoCloseable {
  /// The header of `/members` that tells how many learners do not count against `--max-learners`.
  public static final String REPLICAS = "X-Etcdj-Replicas";

  static final String PROTOBUF = "application/protobuf";
  static final int MAX_ANSWER_BYTES = 100 << 20;

  private static final int DEFAULT_BODY_BYTES = 64 << 10;

  private final EventLoops loops;
  private final ConnectionLimit limit;
  private final long readTimeoutNanos;
  private final Router router = new Router();
  private final List<HttpListeners> listeners = new ArrayList<>();

  /// @param limit of the connections on all URLs together
  /// @param transport a started transport, which takes over the streams that peers open
  /// @param replicas returns the value of [#REPLICAS]
  public PeerServer(
      EventLoops loops,
      ConnectionLimit limit,
      HttpPeerTransport transport,
      Membership membership,
      Versions versions,
      IntSupplier replicas) {
    this.loops = loops;
    this.limit = limit;
    this.readTimeoutNanos = transport.context().dialer().timeouts().readNanos();
    new RaftRoutes(transport, membership).addTo(router);
    router.add("GET", "/version", versions.route());
    String cluster = Long.toHexString(membership.clusterId());
    addHandler(
        "GET",
        "/members",
        call -> {
          HttpReply reply = members(membership.members()).with(PeerIdentity.CLUSTER_ID, cluster);
          int count = replicas.getAsInt();
          return CompletableFuture.completedFuture(
              count == 0 ? reply : reply.with(REPLICAS, Integer.toString(count)));
        });
  }

  /// Serves one more path, with bodies of up to 64 KiB (LIM-65). The handler runs on an event loop
  /// and must not block; a path that ends in a slash stands for all below it.
  public void addHandler(String method, String path, Route.Handler handler) {
    addHandler(method, path, DEFAULT_BODY_BYTES, handler);
  }

  /// As the shorter form, with another bound on the body.
  public void addHandler(String method, String path, int maxBodyBytes, Route.Handler handler) {
    router.add(method, path, new Route.Buffered(maxBodyBytes, handler));
  }

  /// The memory for large responses.
  @FunctionalInterface
  public interface ResponseBudget {
    /// Runs one of the two callbacks, now or later, on any thread.
    ///
    /// @param granted receives the action that gives the memory back
    void reserve(long bytes, long maxWaitNanos, Consumer<Runnable> granted, Runnable refused);
  }

  /// Answers what other members post to `path`, with responses that need no reservation.
  public void answer(String path, PeerCalls.Handler answering) {
    answer(path, answering, (_, _, granted, _) -> granted.accept(() -> {}), readTimeoutNanos);
  }

  /// Answers what other members post to `path`.
  ///
  /// @param timeoutNanos the longest that a member waits for a response. A reserved response waits
  ///     no longer for its memory, or for the member to read it
  public void answer(
      String path, PeerCalls.Handler answering, ResponseBudget budget, long timeoutNanos) {
    Route.Opener opener =
        (exchange, head) ->
            exchange.collectThen(
                head,
                DEFAULT_BODY_BYTES,
                call -> {
                  var response = new PeerResponse(exchange, loops.group(), budget, timeoutNanos);
                  answering.serve(call.body(), response);
                  return response.unreserved;
                });
    router.add("POST", path, new Route.Streamed(opener));
  }

  /// Begins to listen.
  ///
  /// @param tls for the URLs that ask for it
  /// @return the addresses, in the order of the points, with real ports in place of port 0
  /// @throws IOException when one cannot be listened on; then none is
  public List<SocketAddress> listen(List<ListenPoint> points, Tls tls) throws IOException {
    HttpServerOptions options = new HttpServerOptions(router, readTimeoutNanos);
    listeners.add(HttpListeners.open(loops, points, tls, limit, options));
    return listeners.getLast().addresses();
  }

  /// The member list as joining members read it (CLUS-115).
  public static HttpReply members(List<Member> members) {
    String json = MemberJson.encodeList(members);
    return HttpReply.of(200, "application/json", (json + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /// Stops listening and closes all accepted connections. The event loops are the caller's.
  @Override
  public void close() {
    listeners.forEach(HttpListeners::close);
    listeners.clear();
  }
}
