package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends a client's keepalive or time-to-live query to the leader, and retries until the leader
/// gives a result or the request times out.
///
/// After the outcome [Unavailable], the request is sent again to whichever member is the leader
/// then. The backoff starts at one millisecond, because the leader may only be waiting for one Raft
/// entry that resets the lease's checkpoint. It doubles up to a quarter of the election timeout.
///
/// If a client stream has many unanswered keepalives, its further keepalives are forwarded through
/// a separate queue. An etcd leader renews only one lease per request, so in a shared queue that
/// stream would delay all other streams.
///
/// Thread-safe and non-blocking. This class does not limit the number of requests, because each
/// client stream limits its own pending keepalives.
public final class LeaseRenewals {
  private static final long INITIAL_BACKOFF_NANOS = 1_000_000L;

  /// @param timeoutNanos how long a request is retried before it fails (LEASE-43)
  public record Limits(long timeoutNanos, long electionTimeoutNanos) {}

  /// The two queues of requests to one remote leader. Client streams with many unanswered
  /// keepalives use `backlog`, so that they do not delay the other streams, which use `normal`.
  private record RemoteQueues(RemoteLeader normal, RemoteLeader backlog) {
    void abandonCalls() {
      normal.abandonCalls();
      backlog.abandonCalls();
    }
  }

  private final Limits limits;
  private final LocalLeader local;
  private final RaftHandle raft;
  private final Membership membership;
  private final PeerCalls calls;
  private final Timers timers;

  /// The request queues to the current remote leader; null until they are needed. Threads that race
  /// may each create an instance. That is harmless: an overwritten instance still sends the request
  /// that it was given.
  private final AtomicReference<@Nullable RemoteQueues> remote = new AtomicReference<>();

  public LeaseRenewals(
      Limits limits,
      LocalLeader local,
      RaftHandle raft,
      Membership membership,
      PeerCalls calls,
      Timers timers) {
    this.limits = limits;
    this.local = local;
    this.raft = raft;
    this.membership = membership;
    // These requests may be sent again after a connection breaks: a second renewal only extends the
    // lease, and a second query changes nothing.
    this.calls = calls.repeatable();
    this.timers = timers;
  }

  /// Renews a lease (LEASE-41..43). Calls `done` once, on any thread.
  public void keepAlive(long id, Consumer<LeaseOutcome<Renewal>> done) {
    var _ = keepAlive(id, false, done);
  }

  /// Renews a lease. Calls `done` once, on any thread.
  ///
  /// @param inBacklog whether many earlier keepalives of the same client stream have no response
  ///     yet. If so, a follower forwards this keepalive through a separate queue, so that it does
  ///     not delay other streams
  /// @return makes the present attempt the last one
  public Timers.Handle keepAlive(long id, boolean inBacklog, Consumer<LeaseOutcome<Renewal>> done) {
    return new Request<Renewal>((leader, outcome) -> leader.renew(id, outcome), inBacklog, done)
        .start();
  }

  /// Queries a lease's time to live (LEASE-61..65). Calls `done` once, on any thread.
  ///
  /// @return makes the present attempt the last one
  public Timers.Handle timeToLive(
      long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done) {
    return new Request<Lessor.TimeToLive>(
            (leader, outcome) -> leader.timeToLive(id, withKeys, outcome), false, done)
        .start();
  }

  /// Returns the IDs of all leases, in the order that the `LeaseLeases` RPC reports (LEASE-70).
  public List<Long> ids() {
    return local.ids();
  }

  /// Returns how many lease renewals this member has made as the leader, for metrics.
  public long renewedTotal() {
    return local.renewedTotal();
  }

  /// Fails the forwarded requests that still wait for a response from the former leader, so that
  /// they are retried on the new leader. The queues stay until the term changes: after a partition
  /// the same leader may return, and they know whether it accepts batches.
  public void leaderChanged() {
    RemoteQueues former = remote.get();
    if (former != null) {
      var _ = timers.after(0, former::abandonCalls);
    }
  }

  /// Returns the leader to send a request to, or null if no leader is known.
  private @Nullable LeaseLeader leader(boolean inBacklog) {
    RaftView view = raft.view();
    if (view.isLeader()) {
      return local;
    }
    Member member = view.hasLeader() ? membership.member(view.leader()) : null;
    if (member == null) {
      return null;
    }
    List<String> urls = member.peerUrls();
    RemoteQueues cached = remote.get();
    if (cached == null || !cached.normal().matches(urls, view.term())) {
      leaderChanged();
      cached =
          new RemoteQueues(
              new RemoteLeader(calls, urls, view.term(), limits, timers::nanoTime),
              new RemoteLeader(calls.inSecondQueue(), urls, view.term(), limits, timers::nanoTime));
      remote.set(cached);
    }
    return inBacklog ? cached.backlog() : cached.normal();
  }

  /// A keepalive or query, with its retry state. The fields need no lock: only one attempt runs at
  /// a time, and scheduling a retry on `timers` makes them visible to the thread that runs the
  /// retry.
  private final class Request<T> implements Timers.Handle {
    private final BiConsumer<LeaseLeader, Consumer<LeaseOutcome<T>>> send;
    private final boolean inBacklog;

    private final Consumer<LeaseOutcome<T>> done;

    /// Set by the caller, and read by the thread that runs the next attempt.
    private volatile boolean cancelled;

    private final long deadlineNanos = timers.nanoTime() + limits.timeoutNanos();
    private long backoffNanos = INITIAL_BACKOFF_NANOS;
    private RpcError failure = RpcError.NO_LEADER;

    Request(
        BiConsumer<LeaseLeader, Consumer<LeaseOutcome<T>>> send,
        boolean inBacklog,
        Consumer<LeaseOutcome<T>> done) {
      this.send = send;
      this.inBacklog = inBacklog;
      this.done = done;
    }

    Request<T> start() {
      attempt();
      return this;
    }

    @Override
    public void cancel() {
      cancelled = true;
    }

    private void attempt() {
      if (cancelled) {
        done.accept(new Unavailable<>(failure));
        return;
      }
      LeaseLeader leader = leader(inBacklog);
      if (leader == null) {
        retry();
      } else {
        failure = RpcError.TIMEOUT;
        send.accept(leader, this::onOutcome);
      }
    }

    private void onOutcome(LeaseOutcome<T> outcome) {
      if (outcome instanceof Unavailable) {
        retry();
      } else {
        done.accept(outcome);
      }
    }

    private void retry() {
      long leftNanos = deadlineNanos - timers.nanoTime();
      if (leftNanos <= 0) {
        done.accept(new Unavailable<>(failure));
        return;
      }
      long delayNanos = Math.min(backoffNanos, leftNanos);
      backoffNanos = Math.min(2 * backoffNanos, limits.electionTimeoutNanos() / 4);
      var _ = timers.after(delayNanos, this::attempt);
    }
  }
}
