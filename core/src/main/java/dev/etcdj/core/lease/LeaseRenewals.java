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

/// Owns a client's keepalive or time-to-live query until it has an outcome.
///
/// There is one retry rule. After [Unavailable] the request pauses, and goes to the member that
/// leads then, until its timeout. The pause doubles from a millisecond, in which a checkpoint may
/// be reset, to a quarter of the election timeout.
///
/// The backlog of a stream waits for the leader in a second queue. A leader that is etcd renews one
/// lease for each request, so that backlog would otherwise delay all other streams.
///
/// Any thread; never blocks. The callers bound the requests: a client stream limits its keepalives.
public final class LeaseRenewals {
  private static final long FIRST_PAUSE_NANOS = 1_000_000L;

  /// @param timeoutNanos after which a request is not repeated (LEASE-43)
  public record Limits(long timeoutNanos, long electionTimeoutNanos) {}

  /// The two queues to one leader.
  private record Remote(RemoteLeader first, RemoteLeader backlog) {
    void abandonCalls() {
      first.abandonCalls();
      backlog.abandonCalls();
    }
  }

  private final Limits limits;
  private final LocalLeader local;
  private final RaftHandle raft;
  private final Membership membership;
  private final PeerCalls calls;
  private final Timers timers;

  /// The other member that was asked last. Callers that race may each use their own once.
  private final AtomicReference<@Nullable Remote> remote = new AtomicReference<>();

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
    // A second renewal only lets a lease live longer, and a query changes nothing.
    this.calls = calls.repeatable();
    this.timers = timers;
  }

  /// Renews a lease (LEASE-41..43). Calls `done` once, on any thread.
  public void keepAlive(long id, Consumer<LeaseOutcome<Renewal>> done) {
    keepAlive(id, false, done);
  }

  /// As the shorter form.
  ///
  /// @param inBacklog whether many earlier keepalives of the same stream have no response yet
  public void keepAlive(long id, boolean inBacklog, Consumer<LeaseOutcome<Renewal>> done) {
    new Request<Renewal>((leader, outcome) -> leader.renew(id, outcome), inBacklog, done).attempt();
  }

  /// Asks for a lease's time to live (LEASE-61..65). Calls `done` once, on any thread.
  public void timeToLive(
      long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done) {
    new Request<Lessor.TimeToLive>(
            (leader, outcome) -> leader.timeToLive(id, withKeys, outcome), false, done)
        .attempt();
  }

  /// All IDs as a client lists them (LEASE-70).
  public List<Long> ids() {
    return local.ids();
  }

  /// Renewals done on this member as the leader, for metrics.
  public long renewedTotal() {
    return local.renewedTotal();
  }

  /// Ends the attempts that wait for a former leader, so that they are repeated.
  public void leaderChanged() {
    Remote former = remote.getAndSet(null);
    if (former != null) {
      var _ = timers.after(0, former::abandonCalls);
    }
  }

  /// Returns null if no leader is known.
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
    Remote known = remote.get();
    if (known == null || !known.first().isAt(urls, view.term())) {
      leaderChanged();
      known =
          new Remote(
              new RemoteLeader(calls, urls, view.term(), limits, timers::nanoTime),
              new RemoteLeader(calls.inSecondQueue(), urls, view.term(), limits, timers::nanoTime));
      remote.set(known);
    }
    return inBacklog ? known.backlog() : known.first();
  }

  /// One attempt runs at a time, and hands the fields to the next through the timers.
  private final class Request<T> {
    private final BiConsumer<LeaseLeader, Consumer<LeaseOutcome<T>>> ask;
    private final boolean inBacklog;
    private final Consumer<LeaseOutcome<T>> done;
    private final long deadlineNanos = timers.nanoTime() + limits.timeoutNanos();
    private long pauseNanos = FIRST_PAUSE_NANOS;
    private RpcError failure = RpcError.NO_LEADER;

    Request(
        BiConsumer<LeaseLeader, Consumer<LeaseOutcome<T>>> ask,
        boolean inBacklog,
        Consumer<LeaseOutcome<T>> done) {
      this.ask = ask;
      this.inBacklog = inBacklog;
      this.done = done;
    }

    void attempt() {
      LeaseLeader leader = leader(inBacklog);
      if (leader == null) {
        retry();
      } else {
        failure = RpcError.TIMEOUT;
        ask.accept(leader, this::received);
      }
    }

    private void received(LeaseOutcome<T> outcome) {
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
      long pause = Math.min(pauseNanos, leftNanos);
      pauseNanos = Math.min(2 * pauseNanos, limits.electionTimeoutNanos() / 4);
      var _ = timers.after(pause, this::attempt);
    }
  }
}
