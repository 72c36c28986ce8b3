package dev.etcdj.server.transport.peer;

import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.Future;
import java.net.URI;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps the connections to each peer URL between calls, up to [CallQueues#MAX_IN_FLIGHT] of them.
///
/// A peer closes a connection that is silent for 5 s (LIM-44), and keepalives come in waves that
/// are further apart. So an idle connection is probed, for about a minute after its last call.
/// Only single keepalives need more than [#MAX_PROBED] such connections.
///
/// A connection is stale when only these probes keep it open. A firewall may have dropped it since
/// the last one, so it must answer another probe before a call gets it.
///
/// All methods run on the event loop of the connections.
final class IdleConnections {
  /// Longer than the [Prober]'s interval, so that its connection needs no other probe.
  static final long PROBE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(4_500);

  static final int MAX_PROBES = 13;

  /// While this many connections to a URL are idle, a further one is a surplus. A peer port of
  /// etcd-j takes 256 from all members together, so one member must not hold them after a burst.
  static final int MAX_PROBED = 16;

  /// A surplus connection closes if no call takes it for this long.
  static final long SURPLUS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final int MAX_PROBE_RESPONSE_BYTES = 4096;

  private final long probeAfterNanos;
  private final Runnable onAvailable;

  /// The timer that probes or closes a connection, and the number of regular probes since its last
  /// call.
  private record Idle(Future<?> timer, int probes, boolean stale) {}

  /// The stale connections come first. Calls take the last one, so that a surplus expires.
  private final Map<URI, SequencedMap<ClientConnection, Idle>> byUrl = new HashMap<>();

  /// The URLs whose stale connections are being probed; see [#staleProbed].
  private final Map<URI, CompletableFuture<Void>> staleProbes = new HashMap<>();

  /// @param onAvailable runs when a connection has become idle, after a call or a probe
  IdleConnections(long probeAfterNanos, Runnable onAvailable) {
    this.probeAfterNanos = probeAfterNanos;
    this.onAvailable = onAvailable;
  }

  /// If only stale connections are left, probes them and returns null.
  @Nullable ClientConnection take(URI url) {
    for (var all = byUrl.get(url); all != null; all = byUrl.get(url)) {
      ClientConnection latest = all.lastEntry().getKey();
      if (all.lastEntry().getValue().stale()) {
        CompletableFuture<Void> over = probeAll(url).exceptionally(_ -> null);
        var _ = latest.after(CallQueues.GROWTH_NANOS, () -> over.complete(null));
        staleProbes.put(url, over);
        var _ = over.thenRun(() -> staleProbes.remove(url, over));
        return null;
      }
      remove(url, latest);
      if (latest.isOpen()) {
        return latest;
      }
    }
    return null;
  }

  /// Completes when the probes that [#take] began are over, or have taken as long as a backlog that
  /// adds connections. If calls dialed earlier, each wave would add a connection that none needs.
  CompletableFuture<Void> staleProbed(List<URI> urls) {
    return CompletableFuture.allOf(
        urls.stream()
            .map(staleProbes::get)
            .filter(Objects::nonNull)
            .toArray(CompletableFuture<?>[]::new));
  }

  /// Takes a connection whose call has ended.
  void add(URI url, ClientConnection connection) {
    add(url, connection, 0, false);
  }

  private void add(URI url, ClientConnection connection, int probes, boolean stale) {
    var all = byUrl.getOrDefault(url, new LinkedHashMap<>());
    if (!connection.isOpen() || all.size() >= CallQueues.MAX_IN_FLIGHT) {
      connection.close();
      return;
    }
    byUrl.put(url, all);
    Future<?> timer =
        all.size() >= MAX_PROBED && !connection.servesKeepalives
            ? connection.after(SURPLUS_NANOS, connection::close)
            : connection.after(probeAfterNanos, () -> keepOpen(url, connection, probes));
    Idle idle = new Idle(timer, probes, stale);
    var _ = stale ? all.putFirst(connection, idle) : all.putLast(connection, idle);
    onAvailable.run();
  }

  /// Does nothing if the connection is not idle.
  void remove(URI url, ClientConnection connection) {
    var all = byUrl.get(url);
    if (all == null) {
      return;
    }
    Idle idle = all.remove(connection);
    if (idle != null) {
      idle.timer().cancel(false);
    }
    if (all.isEmpty()) {
      byUrl.remove(url);
    }
  }

  /// Withholds each idle connection to `url` until it has answered a probe. If one connection got
  /// no response, a firewall or a proxy may have dropped them all, and each would cost a timeout.
  ///
  /// @return completes when each probe has been answered or has failed
  CompletableFuture<Void> probeAll(URI url) {
    return CompletableFuture.allOf(
        Map.copyOf(byUrl.getOrDefault(url, new LinkedHashMap<>())).entrySet().stream()
            .map(idle -> probe(url, idle.getKey(), idle.getValue().probes(), false))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void keepOpen(URI url, ClientConnection connection, int probes) {
    if (probes == MAX_PROBES) {
      remove(url, connection);
      connection.close();
    } else {
      var _ = probe(url, connection, probes + 1, true);
    }
  }

  private CompletableFuture<Void> probe(
      URI url, ClientConnection connection, int probes, boolean stale) {
    remove(url, connection);
    FullHttpRequest request =
        new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/raft/probing");
    request.headers().set(HttpHeaderNames.HOST, Dialer.hostHeader(url));
    Future<?> timeout = connection.after(PROBE_AFTER_NANOS, connection::close);
    return connection
        .send(request, MAX_PROBE_RESPONSE_BYTES)
        .thenRun(() -> add(url, connection, probes, stale))
        .whenComplete((_, _) -> timeout.cancel(false));
  }
}
