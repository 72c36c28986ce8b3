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
/// and keepalives extend them. Which leases exist is replicated through Raft ([LeaseStore]).
///
/// As in etcd, the member that expires and renews leases is called the primary. A leader becomes
/// the primary when it has applied the first entry of its term ([#termBegan]). It stops being the
/// primary when it loses leadership ([#leadershipChanged]). Only this class tracks that role.
///
/// Invariant: the primary has one deadline for each lease in the store. Other members have none.
///
/// Thread-safe: any thread may call a method, unless the method's comment names a thread. While
/// this object's lock is held, no callback runs and no other lock is taken.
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

  /// The latest term whose first entry this member has applied; 0 if it has applied no such entry
  /// since the store was loaded.
  @GuardedBy("this")
  private long appliedTerm;

  /// The last term before `appliedTerm` whose leader committed an entry, and so may have renewed
  /// leases. It is `appliedTerm - 1` if this member does not know that term.
  @GuardedBy("this")
  private long previousTerm;

  /// The term of the last leader that began to transfer leadership to this member; -1 if none did.
  @GuardedBy("this")
  private long expectedTerm = -1;

  @GuardedBy("this")
  private long promotedNanos;

  /// The time since which this member has had no working leader; null while it has one. A leader
  /// counts as working once this member has applied the first entry of that leader's term.
  @GuardedBy("this")
  private @Nullable Long leaderlessSinceNanos;

  /// Runs when a renewal must wait for the lease's checkpoint to be reset. The field is volatile
  /// because it is set at startup and read by the threads that renew leases.
  private volatile Runnable resetListener = () -> {};

  /// The remaining TTLs that a previous leader has sent. They are kept here until this member
  /// becomes the primary.
  @GuardedBy("this")
  private final List<RemainingTimes> receivedTimes = new ArrayList<>();

  /// @param leases the lease store; the caller must register this lessor as the store's listener
  ///     ([LeaseStore#listen])
  /// @param appliedIndex reads this member's applied index without a lock
  /// @param checkpointNanos the maximum interval between two checkpoints of a lease;
  ///     [Long#MAX_VALUE] turns checkpoints off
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

  /// Records a change of leader or term. If this member has lost leadership, it drops all deadlines
  /// and stops expiring leases (LEASE-77). Runs on the Raft loop.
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

  /// Makes this member stop renewing and expiring leases, for a leader transfer. Runs on the Raft
  /// loop.
  ///
  /// @return the remaining TTL of each lease; no leases if this member was not the primary
  RemainingTimes resign() {
    // The applied index is read before the deadlines, so that the deadlines include every grant and
    // revoke up to that index.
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

  /// Records that the leader of `term` is transferring leadership to this member. That leader is
  /// expected to send the remaining TTLs of the leases.
  public synchronized void expectRemainingTimes(long term) {
    expectedTerm = term;
  }

  /// Whether this member has just become the leader through a leader transfer, and still waits for
  /// the old leader to send the remaining TTL of this lease. The wait lasts at most one election
  /// timeout. A time-to-live query must wait too, because a deadline cannot be shortened once a
  /// client has seen it.
  synchronized boolean awaitsRemainingTime(long id) {
    LeaseDeadline deadline = deadlines.get(id);
    return deadline != null
        && deadline.provisional
        && expectedTerm == previousTerm
        && nanoClock.getAsLong() - promotedNanos < electionTimeoutNanos;
  }

  /// Accepts the remaining TTLs, or a part of them, that an old leader got from [#resign]. They
  /// shorten the deadlines now, or when this member becomes the primary. They are used only if this
  /// member directly follows the sender, because a leader in between may have renewed any lease.
  ///
  /// @return false if the TTLs are from too old a term, or if more parts have arrived than the
  ///     number of leases requires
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
      // Skip a lease that was granted after the sender's applied index: the TTL that was sent
      // belongs to an earlier lease with the same ID.
      if (deadline == null
          || !deadline.provisional
          || deadline.lease.grantIndex() > times.appliedIndex()) {
        continue;
      }
      // The leader transfer may have delayed a keepalive, so a lease that is about to expire gets
      // one extra election timeout. It gets the extra time only once between two renewals.
      // Otherwise frequent transfers would keep the lease alive forever.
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

  /// Records that this member has applied the first entry of `term`. If this member is the leader
  /// of `term`, it starts to renew and expire leases (LEASE-75). Each lease then restarts with its
  /// full TTL, unless the lease has a checkpoint or the previous leader has sent its remaining TTL
  /// ([#inherit]). Runs on the apply loop.
  ///
  /// @return whether this member is the leader of `term`
  public boolean termBegan(long term) {
    // This list needs no lock to stay valid: only the apply loop adds and removes leases, and this
    // method runs on the apply loop.
    List<LeaseRecord> all = leases.all();
    synchronized (this) {
      if (term != appliedTerm) {
        // A leader renews leases only after its first entry is committed. So no lease was renewed
        // in the terms between these two, which have no entry in the log.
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

  /// Whether [#takeOverdue] may find an expired lease. The result can be a false positive, because
  /// a keepalive does not update the deadline queue.
  synchronized boolean hasOverdue() {
    LeaseDeadline first = queue.first();
    return first != null && first.dueNanos - nanoClock.getAsLong() <= 0;
  }

  /// Whether a lease has expired but is not revoked yet, or a revoke is still deleting the keys of
  /// a lease. Scans all leases.
  public boolean hasExpired() {
    // A revoke first removes the deadline and then commits the deletion of the keys. The two checks
    // run in the same order, so that they cannot both miss a revoke in progress.
    return hasExpiredDeadline() || leases.isDeletingKeys();
  }

  private synchronized boolean hasExpiredDeadline() {
    long now = nanoClock.getAsLong();
    return deadlines.values().stream().anyMatch(deadline -> deadline.expiryNanos - now <= 0);
  }

  /// Returns the IDs of up to `max` expired leases, which the caller must revoke. A lease that
  /// still exists after `retryNanos` is returned again. The list is empty if this member is not the
  /// leader.
  public synchronized List<Long> takeOverdue(int max, long retryNanos) {
    List<Long> overdue = new ArrayList<>();
    long now = nanoClock.getAsLong();
    for (LeaseDeadline first = queue.first();
        first != null && first.dueNanos - now <= 0 && overdue.size() < max;
        first = queue.first()) {
      if (first.expiryNanos - now > 0) {
        // The lease was renewed after it was queued. A keepalive does not update the queue, so the
        // lease is moved to its new position here.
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

  /// Whether any lease is due for a checkpoint or a checkpoint reset. Even then, [#takeCheckpoints]
  /// may return nothing, because it skips unnecessary checkpoints.
  synchronized boolean hasCheckpointsDue() {
    return checkpoints.hasDue(nanoClock.getAsLong());
  }

  /// Whether the checkpoint of any lease is waiting to be reset to 0.
  synchronized boolean hasResetsDue() {
    return checkpoints.hasResets();
  }

  /// Sets the listener that runs when a renewal must wait for the lease's checkpoint to be reset to
  /// 0. The listener runs on the thread that renews the lease.
  void onResetDue(Runnable listener) {
    resetListener = listener;
  }

  /// Sets whether leases get checkpoints. Pass true only if every member, as the leader, would
  /// reset a checkpoint at a renewal.
  synchronized void enableCheckpoints(boolean enabled) {
    checkpoints.enable(enabled);
  }

  /// Returns up to `max` checkpoints that are due, to be proposed in one Raft entry. A remaining
  /// TTL of 0 resets a checkpoint. If the list is not empty, the caller must call
  /// [#checkpointsCompleted] before it calls this method again.
  synchronized List<Lease> takeCheckpoints(int max) {
    return checkpoints.take(max, nanoClock.getAsLong());
  }

  /// Records the outcome of proposing the checkpoints from [#takeCheckpoints]. If the proposal has
  /// failed, the resets among those checkpoints are queued again.
  ///
  /// @param applied false if the proposal has failed; its entry may still be applied later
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

  /// Renews a lease, so that it expires no earlier than one TTL from now. The outcome is
  /// [Unavailable] in three cases:
  ///
  /// - This member is not the leader, or has not applied the first entry of its term.
  /// - The lease has expired but is not revoked yet. It is not renewed (LEASE-53).
  /// - The lease may have a checkpoint. It is renewed, but the checkpoint must be reset to 0 before
  ///   the client is told so (LEASE-54).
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
      // A renewal never shortens the deadline. A new leader adds one election timeout to the TTL,
      // because the old leader may still acknowledge keepalives for that long. That extra time must
      // be kept.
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
  /// @param remainingSeconds the time until the lease expires, truncated to whole seconds; 0 or
  ///     less if the lease has expired (LEASE-62)
  public record TimeToLive(
      boolean primary,
      boolean found,
      long ttlSeconds,
      long remainingSeconds,
      List<ByteString> keys) {}

  /// Returns the time to live of a lease, and its keys if `withKeys` is set. A member that is not
  /// the leader reports only whether the lease exists.
  public TimeToLive timeToLive(long id, boolean withKeys) {
    boolean isPrimary;
    LeaseDeadline deadline;
    long remaining = -1;
    synchronized (this) {
      isPrimary = primary;
      deadline = deadlines.get(id);
      if (deadline != null) {
        // The client may rely on the TTL that it is told, so the previous leader's remaining TTL
        // must not shorten this deadline later.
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

  /// See [LeaseStore#listingBytes(long)].
  long listingBytes(long id) {
    return leases.listingBytes(id);
  }

  /// Returns the IDs of all leases. On the leader, the lease that expires first comes first
  /// (LEASE-70).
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
