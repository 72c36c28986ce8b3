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
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Forwards keepalives and time-to-live queries to the leader of one term (LEASE-55, LEASE-92).
///
/// Keepalives wait for one of a few requests, which names each of their leases once. A leader
/// without the batch route gets a request for each lease, and those share a few connections.
///
/// Any thread. The callers bound the queue: a client stream limits its pending keepalives.
final class RemoteLeader implements LeaseLeader {
  enum Route {
    BATCH(LeaseRoutes.BATCH, LeaseMessages.MAX_BATCH_LEASES, 4),
    ETCD(LeaseRoutes.KEEP_ALIVE, 1, 256);

    final String path;
    final int maxLeases;
    final int maxInFlight;

    Route(String path, int maxLeases, int maxInFlight) {
      this.path = path;
      this.maxLeases = maxLeases;
      this.maxInFlight = maxInFlight;
    }
  }

  /// The keepalives of one lease. A client repeats those that are late.
  private record Waiters(long id, List<Consumer<LeaseOutcome<Renewal>>> all) {
    void accept(LeaseOutcome<Renewal> outcome) {
      all.forEach(waiter -> waiter.accept(outcome));
    }
  }

  private final PeerCalls calls;
  private final List<String> urls;
  private final long term;
  private final LeaseRenewals.Limits limits;
  private final LongSupplier nanoClock;

  /// Whoever removes a call from this set gives it its response.
  private final Set<PeerCalls.Answer> open = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private final SequencedMap<Long, Waiters> queue = new LinkedHashMap<>();

  @GuardedBy("this")
  private Route route = Route.BATCH;

  @GuardedBy("this")
  private int inFlight;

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

  boolean isAt(List<String> leaderUrls, long leaderTerm) {
    return term == leaderTerm && urls.equals(leaderUrls);
  }

  /// Fails the open calls, so that a leader that hangs does not keep them from its successor.
  void abandonCalls() {
    for (PeerCalls.Answer call : List.copyOf(open)) {
      end(call, 0, new byte[0]);
    }
  }

  @Override
  public void renew(long id, Consumer<LeaseOutcome<Renewal>> done) {
    synchronized (this) {
      queue.computeIfAbsent(id, _ -> new Waiters(id, new ArrayList<>(1))).all().add(done);
    }
    sendQueued();
  }

  private void sendQueued() {
    while (true) {
      Route by;
      List<Waiters> leases;
      synchronized (this) {
        if (queue.isEmpty() || inFlight >= route.maxInFlight) {
          return;
        }
        inFlight++;
        by = route;
        leases = take(route.maxLeases);
      }
      send(by, leases);
    }
  }

  private synchronized List<Waiters> take(int max) {
    List<Waiters> taken = new ArrayList<>();
    while (taken.size() < max && !queue.isEmpty()) {
      taken.add(queue.pollFirstEntry().getValue());
    }
    return taken;
  }

  private void send(Route by, List<Waiters> leases) {
    List<Long> ids = leases.stream().map(Waiters::id).toList();
    long sentNanos = nanoClock.getAsLong();
    post(
        by.path,
        by == Route.BATCH
            ? LeaseMessages.batch(ids)
            : LeaseMessages.keepAliveRequest(ids.getFirst()),
        // A leader of release 0.4.0 may hold a batch for one election timeout.
        2 * limits.electionTimeoutNanos(),
        (status, body) -> {
          if (by == Route.BATCH && status == 404) {
            useEtcdRoute(leases);
            sendQueued();
            return;
          }
          List<LeaseOutcome<Renewal>> outcomes =
              by == Route.BATCH
                  ? LeaseMessages.batchOutcomes(status, body, ids.size(), sentNanos)
                  : List.of(LeaseMessages.keepAliveOutcome(status, body, sentNanos));
          List<Waiters> stranded = ended(status);
          for (int i = 0; i < leases.size(); i++) {
            leases.get(i).accept(outcomes.get(i));
          }
          stranded.forEach(waiters -> waiters.accept(new Unavailable<>(RpcError.TIMEOUT)));
          sendQueued();
        });
  }

  /// The leases go first, because a stream responds in order.
  private synchronized void useEtcdRoute(List<Waiters> refused) {
    inFlight--;
    route = Route.ETCD;
    for (Waiters lease : refused.reversed()) {
      Waiters later = queue.putFirst(lease.id(), lease);
      if (later != null) {
        lease.all().addAll(later.all());
      }
    }
  }

  /// @return the queued keepalives if the leader did not respond, because another may lead by now
  private synchronized List<Waiters> ended(int status) {
    inFlight--;
    return status == 0 ? take(Integer.MAX_VALUE) : List.of();
  }

  @Override
  public void timeToLive(
      long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done) {
    post(
        LeaseRoutes.INTERNAL,
        LeaseMessages.timeToLiveRequest(id, withKeys),
        // The keys may be many. The other half is for an attempt on another connection.
        limits.timeoutNanos() / 2,
        (status, body) -> done.accept(LeaseMessages.timeToLiveOutcome(status, body)));
  }

  private void post(String path, byte[] request, long timeoutNanos, PeerCalls.Answer call) {
    open.add(call);
    calls.post(urls, path, request, timeoutNanos, (status, body) -> end(call, status, body));
  }

  private void end(PeerCalls.Answer call, int status, byte[] body) {
    if (open.remove(call)) {
      call.done(status, body);
    }
  }
}
