package dev.etcdj.core.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Forwards keepalives and time-to-live queries from a follower to the leader (LEASE-55, LEASE-92).
/// Each instance is used for one Raft term.
///
/// The number of keepalive requests in flight is limited. Further keepalives wait in a queue, and
/// are then sent as one batch that lists each lease once. A leader that does not support batches,
/// such as etcd, gets one request per lease, over a small pool of connections.
///
/// A request's timeout also runs while it waits for a connection. So only a few more requests wait
/// than have been sent. The backlog stays in the queue, where its keepalives can share requests.
///
/// Thread-safe. The queue has no limit of its own, because each client stream limits its pending
/// keepalives.
final class RemoteLeader implements LeaseLeader {
  enum Route {
    BATCH(LeaseRoutes.BATCH, LeaseMessages.MAX_BATCH_LEASES, 4, 2),
    ETCD(LeaseRoutes.KEEP_ALIVE, 1, 256, 4);

    final String path;
    final int maxLeases;
    final int maxInFlight;

    /// So many more requests may wait for a connection than have been sent. At least two must, so
    /// that the second can dial if the dial of the first hangs.
    final int spareRequests;

    Route(String path, int maxLeases, int maxInFlight, int spareRequests) {
      this.path = path;
      this.maxLeases = maxLeases;
      this.maxInFlight = maxInFlight;
      this.spareRequests = spareRequests;
    }
  }

  /// The callbacks of the queued keepalives for one lease. There can be several, because a client
  /// sends another keepalive when a response is late.
  private record Waiters(long id, List<Consumer<LeaseOutcome<Renewal>>> callbacks) {
    void accept(LeaseOutcome<Renewal> outcome) {
      callbacks.forEach(callback -> callback.accept(outcome));
    }
  }

  private final PeerCalls calls;
  private final List<String> urls;
  private final long term;
  private final LeaseRenewals.Limits limits;
  private final LongSupplier nanoClock;

  /// The callbacks of the requests that await the leader's response. Only the thread that removes a
  /// callback from this set runs it, so each callback runs once.
  private final Set<PeerCalls.ResponseCallback> pendingCalls = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private final SequencedMap<Long, Waiters> queue = new LinkedHashMap<>();

  @GuardedBy("this")
  private Route route = Route.BATCH;

  @GuardedBy("this")
  private int inFlight;

  /// How many of the requests in flight still wait for a connection.
  @GuardedBy("this")
  private int unsent;

  RemoteLeader(
      PeerCalls calls,
      List<String> urls,
      long term,
      LeaseRenewals.Limits limits,
      LongSupplier nanoClock) {
    this.calls = calls;
    this.urls = urls;
    this.term = term;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  boolean matches(List<String> leaderUrls, long leaderTerm) {
    return term == leaderTerm && urls.equals(leaderUrls);
  }

  /// Fails all requests that await this leader's response, so that they are retried on the new
  /// leader even if this leader never responds.
  void abandonCalls() {
    for (PeerCalls.ResponseCallback call : List.copyOf(pendingCalls)) {
      complete(call, 0, new byte[0]);
    }
  }

  @Override
  public void renew(long id, Consumer<LeaseOutcome<Renewal>> done) {
    synchronized (this) {
      queue.computeIfAbsent(id, _ -> new Waiters(id, new ArrayList<>(1))).callbacks().add(done);
    }
    sendQueued();
  }

  private void sendQueued() {
    while (true) {
      Route usedRoute;
      List<Waiters> leases;
      synchronized (this) {
        int sent = inFlight - unsent;
        if (queue.isEmpty()
            || inFlight >= route.maxInFlight
            || unsent >= sent + route.spareRequests) {
          return;
        }
        inFlight++;
        unsent++;
        usedRoute = route;
        leases = take(route.maxLeases);
      }
      send(usedRoute, leases);
    }
  }

  private synchronized List<Waiters> take(int max) {
    List<Waiters> taken = new ArrayList<>();
    while (taken.size() < max && !queue.isEmpty()) {
      taken.add(queue.pollFirstEntry().getValue());
    }
    return taken;
  }

  private void send(Route usedRoute, List<Waiters> leases) {
    List<Long> ids = leases.stream().map(Waiters::id).toList();
    long sentNanos = nanoClock.getAsLong();
    AtomicBoolean waits = new AtomicBoolean(true);
    post(
        calls.whenSent(
            () -> {
              stopWaiting(waits);
              sendQueued();
            }),
        usedRoute.path,
        usedRoute == Route.BATCH
            ? LeaseMessages.encodeBatch(ids)
            : LeaseMessages.keepAliveRequest(ids.getFirst()),
        // A leader that is silent for one election timeout may still be the leader.
        2 * limits.electionTimeoutNanos(),
        (status, body) -> {
          stopWaiting(waits);
          if (usedRoute == Route.BATCH && status == 404) {
            useEtcdRoute(leases);
            sendQueued();
            return;
          }
          List<LeaseOutcome<Renewal>> outcomes =
              usedRoute == Route.BATCH
                  ? LeaseMessages.batchOutcomes(status, body, ids.size(), sentNanos)
                  : List.of(LeaseMessages.keepAliveOutcome(status, body, sentNanos));
          List<Waiters> abandoned = onBatchCompleted(status);
          for (int i = 0; i < leases.size(); i++) {
            leases.get(i).accept(outcomes.get(i));
          }
          abandoned.forEach(waiters -> waiters.accept(new Unavailable<>(RpcError.TIMEOUT)));
          sendQueued();
        });
  }

  private synchronized void stopWaiting(AtomicBoolean waits) {
    if (waits.getAndSet(false)) {
      unsent--;
    }
  }

  /// Switches to one request per lease, as in etcd, after the leader has refused a batch with HTTP
  /// 404. The leases of that batch return to the front of the queue. Their keepalives are the
  /// oldest, and a client stream must answer its keepalives in order.
  private synchronized void useEtcdRoute(List<Waiters> refused) {
    inFlight--;
    route = Route.ETCD;
    for (Waiters lease : refused.reversed()) {
      Waiters later = queue.putFirst(lease.id(), lease);
      if (later != null) {
        lease.callbacks().addAll(later.callbacks());
      }
    }
  }

  /// Records that a keepalive request has completed. If the leader did not respond (`status` is 0),
  /// also empties the queue, because the leader may have changed.
  ///
  /// @return the keepalives that were removed from the queue; the caller must fail them
  private synchronized List<Waiters> onBatchCompleted(int status) {
    inFlight--;
    return status == 0 ? take(Integer.MAX_VALUE) : List.of();
  }

  @Override
  public void timeToLive(
      long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done) {
    post(
        calls,
        LeaseRoutes.INTERNAL,
        LeaseMessages.timeToLiveRequest(id, withKeys),
        // One attempt gets half of the total timeout. That allows for a slow response with many
        // keys, and leaves time for a retry on another connection.
        limits.timeoutNanos() / 2,
        (status, body) -> done.accept(LeaseMessages.timeToLiveOutcome(status, body)));
  }

  private void post(
      PeerCalls via,
      String path,
      byte[] request,
      long timeoutNanos,
      PeerCalls.ResponseCallback call) {
    pendingCalls.add(call);
    via.post(urls, path, request, timeoutNanos, (status, body) -> complete(call, status, body));
  }

  private void complete(PeerCalls.ResponseCallback call, int status, byte[] body) {
    if (pendingCalls.remove(call)) {
      call.done(status, body);
    }
  }
}
