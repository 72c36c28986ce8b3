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

/// When each lease expires, known to the leader alone. Deadlines live in memory and move by
/// keepalives; which leases there are, the log says ([LeaseStore]).
///
/// Whether this member is the primary, which expires and renews leases, is decided here and
/// nowhere else: from when it has applied the first entry of its term ([#termBegan]) until it no
/// longer leads ([#leadershipChanged]).
///
/// Invariant: not primary, it has no deadlines; primary, it has one for each lease in the store.
///
/// Thread-safe: one lock, a leaf (nothing is called while it is held).
public final class Lessor implements LeaseListener {
  private static final long NANOS = 1_000_000_000L;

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

  /// Term that this member leads, 0 when it does not lead.
  @GuardedBy("this")
  private long ledTerm;

  /// The latest term whose first entry this member has applied since it loaded its store, or 0.
  @GuardedBy("this")
  private long begunTerm;

  /// The term that had a primary before `begunTerm`. If that is unknown, the term just before.
  @GuardedBy("this")
  private long previousTerm;

  /// The term whose leader last told this member to take over, or -1.
  @GuardedBy("this")
  private long expectedTerm = -1;

  @GuardedBy("this")
  private long promotedNanos;

  /// Since when this member has known no leader whose term has begun; null while it knows one.
  @GuardedBy("this")
  private @Nullable Long leaderlessSinceNanos;

  /// Set at the start, and read by the threads that renew leases.
  private volatile Runnable resetDue = () -> {};

  /// What a previous leader sent before this member was promoted.
  @GuardedBy("this")
  private final List<RemainingTimes> received = new ArrayList<>();

  /// @param leases which it follows once it listens to them ([LeaseStore#listen])
  /// @param appliedIndex reads this member's applied index without a lock
  /// @param checkpointNanos the longest time between two checkpoints; [Long#MAX_VALUE] for none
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

  /// Takes note of who leads. Losing leadership ends all expiry (LEASE-77). Raft loop only.
  public synchronized void leadershipChanged(RaftView view) {
    if (ledTerm != 0 && (!view.isLeader() || view.term() != ledTerm)) {
      ledTerm = 0;
      demote();
    }
    if (view.isLeader()) {
      ledTerm = view.term();
    }
    if (view.hasLeader() && view.term() == begunTerm) {
      leaderlessSinceNanos = null;
    } else if (leaderlessSinceNanos == null) {
      leaderlessSinceNanos = nanoClock.getAsLong();
    }
  }

  /// Ends this member's time as the primary, so that it renews no lease after this. Raft loop only.
  ///
  /// @return the time that each lease has left; none if this member was not the primary
  RemainingTimes resign() {
    // Read first, so that the deadlines include every entry up to it.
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

  /// The leader of `term` transfers leadership to this member. Any thread.
  public synchronized void expectTimesOf(long term) {
    expectedTerm = term;
  }

  /// Whether the previous leader's remaining time for a lease may be on its way. A client that was
  /// told the lease's time to live before it arrives would make the restart final. Any thread.
  synchronized boolean awaitsTimeOf(long id) {
    LeaseDeadline deadline = deadlines.get(id);
    return deadline != null
        && deadline.provisional
        && expectedTerm == previousTerm
        && nanoClock.getAsLong() - promotedNanos < electionTimeoutNanos;
  }

  /// Takes what a leader's [#resign] returned, or a part of it. It takes effect if this member
  /// is the next primary: one in between may have renewed any lease. Any thread.
  ///
  /// @return false if the times are too old, or are for more leases than this member can know
  boolean inherit(RemainingTimes times) {
    int maxParts = leases.count() / RemainingTimes.MAX_PER_REQUEST + 2;
    synchronized (this) {
      if (primary && times.term() == previousTerm) {
        shorten(times);
        return true;
      }
      received.removeIf(earlier -> earlier.term() < times.term());
      if (times.term() < begunTerm || received.size() >= maxParts) {
        return false;
      }
      received.add(times);
      return true;
    }
  }

  @GuardedBy("this")
  private void shorten(RemainingTimes times) {
    long now = nanoClock.getAsLong();
    for (RemainingTimes.Remaining remaining : times.leases()) {
      LeaseDeadline deadline = deadlines.get(remaining.id());
      // After a later grant, the ID names a lease that the sender has not seen.
      if (deadline == null
          || !deadline.provisional
          || deadline.lease.grantIndex() > times.appliedIndex()) {
        continue;
      }
      // A keepalive that the transfer held up needs time to get here. A lease gets it only once
      // between two renewals, because frequent transfers would add up.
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

  /// The first entry of `term` is applied. If this member leads in that term, it begins to expire
  /// leases (LEASE-75): all restart, except those that have a checkpoint or whose remaining time
  /// the previous leader has sent ([#inherit]). Apply loop only.
  ///
  /// @return whether this member leads in that term
  public boolean termBegan(long term) {
    // Only the apply loop changes them, so none comes or goes before the deadlines are set.
    List<LeaseRecord> all = leases.all();
    synchronized (this) {
      if (term != begunTerm) {
        // A leader becomes the primary only after its first entry is committed, so the log shows
        // every term that had one.
        previousTerm = begunTerm != 0 ? begunTerm : term - 1;
        begunTerm = term;
      }
      if (ledTerm == term && !primary) {
        primary = true;
        promote(all);
      }
      received.removeIf(times -> times.term() < term);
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
    for (RemainingTimes times : received) {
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

  // ---- what the log does to leases --------------------------------------------------------------

  @Override
  public void granted(LeaseRecord lease) {
    long now = nanoClock.getAsLong();
    lease.grantedBy(appliedIndex.getAsLong() + 1);
    lease.grantedAt(now);
    synchronized (this) {
      if (primary) {
        checkpoints.granted(schedule(lease, now + lease.ttlSeconds() * NANOS), now);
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
    begunTerm = 0;
    demote();
  }

  // ---- expiry -----------------------------------------------------------------------------------

  /// Whether a lease may be overdue. Any thread.
  synchronized boolean hasOverdue() {
    LeaseDeadline first = queue.first();
    return first != null && first.dueNanos - nanoClock.getAsLong() <= 0;
  }

  /// Whether an expired lease or its keys may still exist. Looks at all leases. Any thread.
  public boolean hasExpired() {
    // A revoke removes the deadline before it commits the deletion of the keys, so check in that
    // order.
    return hasExpiredDeadline() || leases.isDeletingKeys();
  }

  private synchronized boolean hasExpiredDeadline() {
    long now = nanoClock.getAsLong();
    return deadlines.values().stream().anyMatch(deadline -> deadline.expiryNanos - now <= 0);
  }

  /// Ids of overdue leases, each to be revoked now; one whose revoke does not come is offered again
  /// after `offerAgainNanos`. Empty when not primary.
  public synchronized List<Long> takeOverdue(int max, long offerAgainNanos) {
    List<Long> overdue = new ArrayList<>();
    long now = nanoClock.getAsLong();
    for (LeaseDeadline first = queue.first();
        first != null && first.dueNanos - now <= 0 && overdue.size() < max;
        first = queue.first()) {
      if (first.expiryNanos - now > 0) {
        // A keepalive only moves the expiry; the queue learns of it here.
        first.dueNanos = first.expiryNanos;
      } else {
        first.dueNanos = now + offerAgainNanos;
        overdue.add(first.lease.id());
      }
      queue.put(first);
    }
    return overdue;
  }

  // ---- checkpoints ------------------------------------------------------------------------------

  /// Whether the time left of a lease may have to be written down. Any thread.
  synchronized boolean hasCheckpointsDue() {
    return checkpoints.hasDue(nanoClock.getAsLong());
  }

  /// Whether a checkpoint waits for its reset. Any thread.
  synchronized boolean hasResetsDue() {
    return checkpoints.hasResets();
  }

  /// Runs `listener` whenever a renewal needs a reset, on the thread of that renewal.
  void onResetDue(Runnable listener) {
    resetDue = listener;
  }

  /// Sets whether short leases get checkpoints, which all members must accept. Any thread.
  synchronized void checkpointShortLeases(boolean allowed) {
    checkpoints.includeShortLeases(allowed);
  }

  /// Takes the checkpoints and resets for one entry. Unless there are none, [#checkpointsEnded]
  /// must follow before the next call. Any thread.
  synchronized List<Lease> takeCheckpoints(int max) {
    return checkpoints.take(max, nanoClock.getAsLong());
  }

  /// Reports the end of the proposal of an entry from [#takeCheckpoints]. Any thread.
  ///
  /// @param applied false if the proposal has failed, though its entry may still be applied
  synchronized void checkpointsEnded(List<Lease> taken, boolean applied) {
    if (applied) {
      checkpoints.settled();
      return;
    }
    for (Lease lease : taken) {
      LeaseDeadline deadline = deadlines.get(lease.getID());
      if (deadline != null && lease.getRemainingTTL() == 0) {
        checkpoints.resetAgain(deadline);
      }
    }
  }

  // ---- clients ----------------------------------------------------------------------------------

  /// Moves the expiry to now + TTL. An overdue lease is never revived, and is unavailable until it
  /// is revoked (LEASE-53). A lease with a checkpoint is extended, but is unavailable until the
  /// checkpoint is reset (LEASE-54). Any thread.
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
      // A deposed leader may renew the lease later than this, until its election timeout ends.
      // So a renewal does not take back the extra time that the promotion gave for that.
      deadline.expiryNanos = now + Math.max(ttl * NANOS, deadline.expiryNanos - now);
      deadline.extended = false;
      deadline.provisional = false;
      boolean needsReset = checkpoints.renewed(deadline, now);
      if (!needsReset) {
        return new Found<>(new Renewal(ttl, now));
      }
    }
    resetDue.run();
    return new Unavailable<>(RpcError.TIMEOUT);
  }

  /// A lease as its time-to-live is asked for.
  ///
  /// @param remainingSeconds until expiry, truncated; not positive when overdue (LEASE-62)
  public record TimeToLive(
      boolean primary,
      boolean found,
      long ttlSeconds,
      long remainingSeconds,
      List<ByteString> keys) {}

  /// How long a lease lives, and its keys if asked for. Any thread.
  public TimeToLive timeToLive(long id, boolean withKeys) {
    boolean nowPrimary;
    LeaseDeadline deadline;
    long remaining = -1;
    synchronized (this) {
      nowPrimary = primary;
      deadline = deadlines.get(id);
      if (deadline != null) {
        // The client may rely on this answer.
        deadline.provisional = false;
        remaining = (deadline.expiryNanos - nanoClock.getAsLong()) / NANOS;
      }
    }
    if (deadline == null) {
      return new TimeToLive(nowPrimary, !nowPrimary && leases.exists(id), 0, -1, List.of());
    }
    List<ByteString> keys = withKeys ? leases.keys(id) : List.of();
    return new TimeToLive(true, true, deadline.lease.ttlSeconds(), remaining, keys);
  }

  /// All ids; the primary sorts them by remaining time (LEASE-70). Any thread.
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
