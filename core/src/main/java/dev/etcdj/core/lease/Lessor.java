package dev.etcdj.core.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.core.statemachine.state.LeaseRecord;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks when each lease expires. Only the leader has these deadlines. They are kept in memory,
/// and keepalives extend them. The set of leases is replicated through the log ([LeaseStore]).
///
/// Only this class decides whether this member is the primary, which expires and renews leases. The
/// member is the primary from when it has applied the first entry of its term ([#termBegan]) until
/// it loses leadership ([#leadershipChanged]).
///
/// Invariant: the primary has one deadline for each lease in the store. Other members have none.
///
/// Thread-safe: any thread may call a method, unless its comment names a thread. The only lock is a
/// leaf lock: no callback runs and no other lock is taken while it is held.
public final class Lessor implements LeaseListener {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final LeaseStore leases;
  private final LongSupplier appliedIndex;
  private final LongSupplier nanoClock;
  private final long electionTimeoutNanos;

  @GuardedBy("this")
  private final Map<Long, LeaseDeadline> deadlines = new HashMap<>();

  @GuardedBy("this")
  private final DeadlineQueue queue = new DeadlineQueue();

  @GuardedBy("this")
  private final CheckpointSchedule checkpoints;

  @GuardedBy("this")
  private boolean primary;

  /// The term in which this member is the leader; 0 if it is not the leader.
  @GuardedBy("this")
  private long ledTerm;

  /// The latest term whose first entry this member has applied since it loaded its store, or 0.
  @GuardedBy("this")
  private long appliedTerm;

  /// The last term before `appliedTerm` that had a primary; `appliedTerm - 1` if that is unknown.
  @GuardedBy("this")
  private long previousTerm;

  /// The last term whose leader began a leader transfer to this member, or -1.
  @GuardedBy("this")
  private long expectedTerm = -1;

  @GuardedBy("this")
  private long promotedNanos;

  /// The start of the current period without a working leader; null while there is one. A leader
  /// counts as working once this member has applied the first entry of its term.
  @GuardedBy("this")
  private @Nullable Long leaderlessSinceNanos;

  /// Set at startup, and read by the threads that renew leases.
  private volatile Runnable resetListener = () -> {};

  /// The remaining times that a previous leader sent before this member was promoted.
  @GuardedBy("this")
  private final List<RemainingTimes> receivedTimes = new ArrayList<>();

  /// @param leases the store; the caller must register this lessor with it ([LeaseStore#listen])
  /// @param appliedIndex reads this member's applied index without a lock
  /// @param checkpointNanos the maximum interval between checkpoints; [Long#MAX_VALUE] for none
  public Lessor(
      LeaseStore leases,
      LongSupplier appliedIndex,
      LongSupplier nanoClock,
      long electionTimeoutNanos,
      long checkpointNanos) {
    this.leases = leases;
    this.appliedIndex = appliedIndex;
    this.nanoClock = nanoClock;
    this.electionTimeoutNanos = electionTimeoutNanos;
    this.checkpoints = new CheckpointSchedule(checkpointNanos, electionTimeoutNanos);
  }

  // ---- leadership -------------------------------------------------------------------------------

  /// Records the current leader. A member that loses leadership stops expiring leases (LEASE-77).
  /// Runs on the Raft loop.
  public synchronized void leadershipChanged(RaftView view) {
    if (ledTerm != 0 && (!view.isLeader() || view.term() != ledTerm)) {
      ledTerm = 0;
      demote();
    }
    if (view.isLeader()) {
      ledTerm = view.term();
    }
    if (view.hasLeader() && view.term() == appliedTerm) {
      leaderlessSinceNanos = null;
    } else if (leaderlessSinceNanos == null) {
      leaderlessSinceNanos = nanoClock.getAsLong();
    }
  }

  /// Demotes this member, so that it renews no more leases. Runs on the Raft loop.
  ///
  /// @return the remaining time of each lease; empty if this member was not the primary
  RemainingTimes resign() {
    // The index is read first, so that the deadlines reflect every entry up to it.
    long applied = appliedIndex.getAsLong();
    List<RemainingTimes.Remaining> remaining = new ArrayList<>();
    long term;
    synchronized (this) {
      long now = nanoClock.getAsLong();
      deadlines.forEach(
          (id, deadline) ->
              remaining.add(
                  new RemainingTimes.Remaining(
                      id, Math.max(0, deadline.expiryNanos - now), deadline.extended)));
      term = ledTerm;
      ledTerm = 0;
      demote();
    }
    return new RemainingTimes(term, applied, remaining);
  }

  /// Records that the leader of `term` is transferring leadership to this member, and will send the
  /// remaining times.
  public synchronized void expectRemainingTimes(long term) {
    expectedTerm = term;
  }

  /// Whether the previous leader's remaining time for a lease may still arrive. A time-to-live
  /// query must wait for it, because a restarted TTL cannot be shortened once a client has seen it.
  synchronized boolean awaitsRemainingTime(long id) {
    LeaseDeadline deadline = deadlines.get(id);
    return deadline != null
        && deadline.provisional
        && expectedTerm == previousTerm
        && nanoClock.getAsLong() - promotedNanos < electionTimeoutNanos;
  }

  /// Receives all or part of the result of a leader's [#resign]. The times take effect only if this
  /// member is the very next primary, because a primary in between may have renewed any lease.
  ///
  /// @return false if the times are too old, or cover more leases than this member can have
  boolean inherit(RemainingTimes times) {
    int maxParts = leases.count() / RemainingTimes.MAX_PER_REQUEST + 2;
    synchronized (this) {
      if (primary && times.term() == previousTerm) {
        shorten(times);
        return true;
      }
      receivedTimes.removeIf(earlier -> earlier.term() < times.term());
      if (times.term() < appliedTerm || receivedTimes.size() >= maxParts) {
        return false;
      }
      receivedTimes.add(times);
      return true;
    }
  }

  @GuardedBy("this")
  private void shorten(RemainingTimes times) {
    long now = nanoClock.getAsLong();
    for (RemainingTimes.Remaining remaining : times.leases()) {
      LeaseDeadline deadline = deadlines.get(remaining.id());
      // If the lease was granted after the sender's applied index, the sender's time belongs to an
      // earlier lease with the same ID.
      if (deadline == null
          || !deadline.provisional
          || deadline.lease.grantIndex() > times.appliedIndex()) {
        continue;
      }
      // A keepalive that the transfer has delayed needs extra time to arrive. A lease gets that
      // time only once between two renewals, or frequent transfers would keep it alive.
      boolean extend = !remaining.extended() && remaining.nanos() < 2 * electionTimeoutNanos;
      long left = remaining.nanos() + (extend ? electionTimeoutNanos : 0);
      deadline.extended = extend || remaining.extended();
      deadline.provisional = false;
      if (left < deadline.expiryNanos - now) {
        deadline.expiryNanos = now + left;
        deadline.dueNanos = deadline.expiryNanos;
        queue.put(deadline);
        checkpoints.shortened(deadline);
      }
    }
  }

  @GuardedBy("this")
  private void demote() {
    primary = false;
    deadlines.clear();
    queue.clear();
    checkpoints.clear();
  }

  /// Records that the first entry of `term` is applied. If this member leads in that term, it
  /// starts to expire leases (LEASE-75). Each lease restarts with its full TTL, unless it has a
  /// checkpoint or the previous leader has sent its remaining time ([#inherit]). Runs on the apply
  /// loop.
  ///
  /// @return whether this member leads in that term
  public boolean termBegan(long term) {
    // Only the apply loop adds and removes leases, so this list stays valid outside the lock.
    List<LeaseRecord> all = leases.all();
    synchronized (this) {
      if (term != appliedTerm) {
        // A leader becomes the primary only after its first entry is committed, so the log shows
        // every term that had one.
        previousTerm = appliedTerm != 0 ? appliedTerm : term - 1;
        appliedTerm = term;
      }
      if (ledTerm == term && !primary) {
        primary = true;
        promote(all);
      }
      receivedTimes.removeIf(times -> times.term() < term);
      leaderlessSinceNanos = null;
      return ledTerm == term;
    }
  }

  @GuardedBy("this")
  private void promote(List<LeaseRecord> all) {
    long now = nanoClock.getAsLong();
    promotedNanos = now;
    long leaderless = leaderlessSinceNanos == null ? 0 : now - leaderlessSinceNanos;
    for (LeaseRecord lease : all) {
      LeaseDeadline deadline =
          schedule(lease, now + checkpoints.inheritedNanos(lease, now, leaderless));
      deadline.provisional = true;
      checkpoints.promoted(deadline, now);
    }
    for (RemainingTimes times : receivedTimes) {
      if (times.term() == previousTerm) {
        shorten(times);
      }
    }
  }

  @GuardedBy("this")
  private LeaseDeadline schedule(LeaseRecord lease, long expiryNanos) {
    LeaseDeadline deadline = new LeaseDeadline(lease, expiryNanos);
    deadlines.put(lease.id(), deadline);
    queue.put(deadline);
    return deadline;
  }

  // ---- changes from applied entries -------------------------------------------------------------

  @Override
  public void granted(LeaseRecord lease) {
    long now = nanoClock.getAsLong();
    lease.setGrantIndex(appliedIndex.getAsLong() + 1);
    lease.grantedAt(now);
    synchronized (this) {
      if (primary) {
        checkpoints.granted(schedule(lease, now + lease.ttlSeconds() * NANOS_PER_SECOND), now);
      }
    }
  }

  @Override
  public void checkpointed(LeaseRecord lease) {
    lease.checkpointedAt(nanoClock.getAsLong());
  }

  @Override
  public synchronized void removed(long id) {
    LeaseDeadline deadline = deadlines.remove(id);
    if (deadline != null) {
      queue.remove(deadline);
      checkpoints.remove(deadline);
    }
  }

  @Override
  public synchronized void replaced() {
    appliedTerm = 0;
    demote();
  }

  // ---- expiry -----------------------------------------------------------------------------------

  /// Whether a lease may be overdue.
  synchronized boolean hasOverdue() {
    LeaseDeadline first = queue.first();
    return first != null && first.dueNanos - nanoClock.getAsLong() <= 0;
  }

  /// Whether an expired lease or its keys may still exist. Scans all leases.
  public boolean hasExpired() {
    // A revoke removes the deadline before it commits the deletion of the keys, so check in that
    // order.
    return hasExpiredDeadline() || leases.isDeletingKeys();
  }

  private synchronized boolean hasExpiredDeadline() {
    long now = nanoClock.getAsLong();
    return deadlines.values().stream().anyMatch(deadline -> deadline.expiryNanos - now <= 0);
  }

  /// Returns the IDs of overdue leases, which the caller must revoke. A lease that still exists
  /// after `retryNanos` is returned again. The list is empty if this member is not the primary.
  public synchronized List<Long> takeOverdue(int max, long retryNanos) {
    List<Long> overdue = new ArrayList<>();
    long now = nanoClock.getAsLong();
    for (LeaseDeadline first = queue.first();
        first != null && first.dueNanos - now <= 0 && overdue.size() < max;
        first = queue.first()) {
      if (first.expiryNanos - now > 0) {
        // A keepalive changes only the expiry time, so the queue is updated here.
        first.dueNanos = first.expiryNanos;
      } else {
        first.dueNanos = now + retryNanos;
        overdue.add(first.lease.id());
      }
      queue.put(first);
    }
    return overdue;
  }

  // ---- checkpoints ------------------------------------------------------------------------------

  /// Whether a checkpoint or a reset may be due.
  synchronized boolean hasCheckpointsDue() {
    return checkpoints.hasDue(nanoClock.getAsLong());
  }

  /// Whether the checkpoint of any lease must be reset.
  synchronized boolean hasResetsDue() {
    return checkpoints.hasResets();
  }

  /// Sets the listener that runs, on the renewing thread, when a renewal needs a checkpoint reset.
  void onResetDue(Runnable listener) {
    resetListener = listener;
  }

  /// Sets whether short leases get checkpoints. This requires that all members accept them.
  synchronized void checkpointShortLeases(boolean allowed) {
    checkpoints.includeShortLeases(allowed);
  }

  /// Takes the checkpoints and resets for one entry. If the list is not empty, the caller must call
  /// [#checkpointsCompleted] before it calls this method again.
  synchronized List<Lease> takeCheckpoints(int max) {
    return checkpoints.take(max, nanoClock.getAsLong());
  }

  /// Reports the outcome of proposing the checkpoints from [#takeCheckpoints].
  ///
  /// @param applied false if the proposal has failed, though its entry may still be applied
  synchronized void checkpointsCompleted(List<Lease> taken, boolean applied) {
    if (applied) {
      checkpoints.proposalApplied();
      return;
    }
    for (Lease lease : taken) {
      LeaseDeadline deadline = deadlines.get(lease.getID());
      if (deadline != null && lease.getRemainingTTL() == 0) {
        checkpoints.retryReset(deadline);
      }
    }
  }

  // ---- clients ----------------------------------------------------------------------------------

  /// Extends the expiry time to now + TTL. An overdue lease is never revived: the outcome is
  /// [Unavailable] until it is revoked (LEASE-53). A lease with a checkpoint is extended, but the
  /// outcome is [Unavailable] until the checkpoint is reset (LEASE-54).
  LeaseOutcome<Renewal> renew(long id) {
    synchronized (this) {
      if (!primary) {
        return new Unavailable<>(RpcError.NOT_PRIMARY_LESSOR);
      }
      LeaseDeadline deadline = deadlines.get(id);
      if (deadline == null) {
        return new NotFound<>();
      }
      long now = nanoClock.getAsLong();
      if (deadline.expiryNanos - now <= 0) {
        return new Unavailable<>(RpcError.TIMEOUT);
      }
      long ttl = deadline.lease.ttlSeconds();
      // A deposed leader can still renew the lease until its election timeout ends. The promotion
      // added extra time to cover that, so a renewal must not shorten the deadline.
      deadline.expiryNanos = now + Math.max(ttl * NANOS_PER_SECOND, deadline.expiryNanos - now);
      deadline.extended = false;
      deadline.provisional = false;
      boolean needsReset = checkpoints.renewed(deadline, now);
      if (!needsReset) {
        return new Found<>(new Renewal(ttl, now));
      }
    }
    resetListener.run();
    return new Unavailable<>(RpcError.TIMEOUT);
  }

  /// The result of a time-to-live query.
  ///
  /// @param remainingSeconds the time until expiry, truncated; 0 or less if overdue (LEASE-62)
  public record TimeToLive(
      boolean primary,
      boolean found,
      long ttlSeconds,
      long remainingSeconds,
      List<ByteString> keys) {}

  /// Returns the time to live of a lease, and its keys if `withKeys` is set.
  public TimeToLive timeToLive(long id, boolean withKeys) {
    boolean isPrimary;
    LeaseDeadline deadline;
    long remaining = -1;
    synchronized (this) {
      isPrimary = primary;
      deadline = deadlines.get(id);
      if (deadline != null) {
        // The client may rely on this response, so the deadline must not be shortened later.
        deadline.provisional = false;
        remaining = (deadline.expiryNanos - nanoClock.getAsLong()) / NANOS_PER_SECOND;
      }
    }
    if (deadline == null) {
      return new TimeToLive(isPrimary, !isPrimary && leases.exists(id), 0, -1, List.of());
    }
    List<ByteString> keys = withKeys ? leases.keys(id) : List.of();
    return new TimeToLive(true, true, deadline.lease.ttlSeconds(), remaining, keys);
  }

  /// Returns the IDs of all leases. The primary sorts them by remaining time (LEASE-70).
  public List<Long> ids() {
    synchronized (this) {
      if (primary) {
        return deadlines.values().stream()
            .sorted((a, b) -> Long.signum(a.expiryNanos - b.expiryNanos))
            .map(deadline -> deadline.lease.id())
            .toList();
      }
    }
    return leases.ids();
  }
}
