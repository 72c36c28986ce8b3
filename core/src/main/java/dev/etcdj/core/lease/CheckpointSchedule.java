package dev.etcdj.core.lease;

import dev.etcdj.core.statemachine.state.LeaseRecord;
import dev.etcdj.proto.leasepb.Lease;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;

/// Decides when a lease's remaining time goes into the log (LEASE-81), and how much of it a new
/// leader gives the lease (LEASE-75). Guarded by the [Lessor].
///
/// The first checkpoint is due when a keepalive at half of the TTL has failed to come, or after
/// the longest interval if this leader has never renewed the lease. Further ones follow at each
/// tenth of the TTL, until a renewal resets the checkpoint to 0 (LEASE-54).
///
/// Invariant: no renewal is acknowledged while the log holds a checkpoint of the lease, or may yet
/// get one.
final class CheckpointSchedule {
  private static final long SECOND = 1_000_000_000L;

  private final long maxIntervalNanos;
  private final long electionNanos;

  /// The longest time without a leader that is a failover and not an outage. It is also the time
  /// that a keepalive gets to reach the new leader.
  private final long failoverNanos;

  private final NavigableSet<LeaseDeadline> byDueTime =
      new TreeSet<>(
          (a, b) ->
              a.checkpointDueNanos == b.checkpointDueNanos
                  ? Long.compare(a.lease.id(), b.lease.id())
                  : Long.signum(a.checkpointDueNanos - b.checkpointDueNanos));

  /// The leases whose checkpoint must be reset. They go first, because keepalives wait for them.
  private final SequencedSet<LeaseDeadline> resets = new LinkedHashSet<>();

  /// The IDs in entries that may still be applied. A proposal that has timed out is among them
  /// until a later one is applied.
  private final Set<Long> unsettled = new HashSet<>();

  private boolean shortLeases;

  /// @param maxIntervalNanos the longest time between two checkpoints of a lease. A lease with a
  ///     TTL up to this is short. [Long#MAX_VALUE] turns checkpoints off
  CheckpointSchedule(long maxIntervalNanos, long electionNanos) {
    this.maxIntervalNanos = maxIntervalNanos;
    this.electionNanos = electionNanos;
    this.failoverNanos = 4 * electionNanos;
  }

  /// Turns checkpoints of short leases on, or turns them off and resets the existing ones.
  void includeShortLeases(boolean include) {
    boolean ends = shortLeases && !include;
    shortLeases = include && maxIntervalNanos != Long.MAX_VALUE;
    if (ends) {
      byDueTime.stream()
          .filter(deadline -> !includes(deadline.lease) && mayHaveCheckpoint(deadline))
          .forEach(resets::add);
    }
  }

  private boolean includes(LeaseRecord lease) {
    return shortLeases || !isShort(lease);
  }

  private boolean isShort(LeaseRecord lease) {
    return lease.ttlSeconds() * SECOND <= maxIntervalNanos;
  }

  /// Half of the TTL and a margin. etcd's clients renew at a third, and many others at half.
  private static long silenceNanos(LeaseRecord lease) {
    long ttl = lease.ttlSeconds() * SECOND;
    return ttl / 2 + Math.max(SECOND, ttl / 30);
  }

  private long intervalNanos(LeaseRecord lease) {
    return Math.min(maxIntervalNanos, Math.max(SECOND, lease.ttlSeconds() * SECOND / 10));
  }

  /// The time that a lease has left under a new leader.
  ///
  /// @param leaderlessNanos for how long this member has known no working leader
  long inheritedNanos(LeaseRecord lease, long now, long leaderlessNanos) {
    long ttl = lease.ttlSeconds() * SECOND;
    long remaining = lease.remainingTtlSeconds() * SECOND;
    if (remaining <= 0) {
      return ttl + electionNanos;
    }
    // The checkpoint was taken before this member applied it, so its age has surely passed. But
    // the holder could not renew during an outage, which a missing checkpoint shows as well.
    long age = lease.nanosSinceCheckpoint(now);
    boolean outage =
        leaderlessNanos > failoverNanos || age > intervalNanos(lease) + SECOND + failoverNanos;
    long left = outage ? remaining + electionNanos : remaining - age;
    // The checkpoint may be meant for a revoked lease with the same ID.
    left = Math.max(left, ttl - lease.nanosSinceGrant(now));
    return Math.min(Math.max(left, failoverNanos), ttl + electionNanos);
  }

  /// Schedules a lease that a new leader has found.
  void promoted(LeaseDeadline deadline, long now) {
    schedule(deadline, mayHaveCheckpoint(deadline) ? now : now + firstWaitNanos(deadline.lease));
  }

  /// Schedules a new lease. A checkpoint in flight may be meant for an earlier lease with its ID.
  void granted(LeaseDeadline deadline, long now) {
    schedule(deadline, now + firstWaitNanos(deadline.lease));
    if (mayHaveCheckpoint(deadline)) {
      resets.add(deadline);
    }
  }

  /// A long lease that nobody renews must also expire under leaders that each last less than
  /// half of its TTL.
  private long firstWaitNanos(LeaseRecord lease) {
    return Math.min(silenceNanos(lease), maxIntervalNanos);
  }

  /// Counts the silence under the previous leader, whose remaining time the lease has got.
  void shortened(LeaseDeadline deadline) {
    LeaseRecord lease = deadline.lease;
    long due = deadline.expiryNanos - lease.ttlSeconds() * SECOND + silenceNanos(lease);
    if (due - deadline.checkpointDueNanos < 0) {
      schedule(deadline, due);
    }
  }

  /// Records a keepalive.
  ///
  /// @return whether a checkpoint must be reset, which is then due
  boolean renewed(LeaseDeadline deadline, long now) {
    schedule(deadline, now + silenceNanos(deadline.lease));
    boolean needsReset = mayHaveCheckpoint(deadline);
    if (needsReset) {
      resets.add(deadline);
    }
    return needsReset;
  }

  private boolean mayHaveCheckpoint(LeaseDeadline deadline) {
    return deadline.lease.remainingTtlSeconds() > 0 || unsettled.contains(deadline.lease.id());
  }

  private void schedule(LeaseDeadline deadline, long dueNanos) {
    byDueTime.remove(deadline);
    deadline.checkpointDueNanos = dueNanos;
    byDueTime.add(deadline);
  }

  void remove(LeaseDeadline deadline) {
    byDueTime.remove(deadline);
    resets.remove(deadline);
  }

  void clear() {
    byDueTime.clear();
    resets.clear();
    unsettled.clear();
  }

  boolean hasResets() {
    return !resets.isEmpty();
  }

  boolean hasDue(long now) {
    return hasResets() || (!byDueTime.isEmpty() && byDueTime.first().checkpointDueNanos - now <= 0);
  }

  /// Takes up to `max` checkpoints for the next entry, in seconds that are rounded up.
  List<Lease> take(int max, long now) {
    List<Lease> taken = new ArrayList<>();
    while (taken.size() < max && hasResets()) {
      LeaseDeadline next = resets.removeFirst();
      if (mayHaveCheckpoint(next)) {
        taken.add(checkpoint(next.lease, 0));
      }
    }
    while (taken.size() < max && hasDue(now)) {
      LeaseDeadline next = byDueTime.first();
      LeaseRecord lease = next.lease;
      schedule(next, now + intervalNanos(lease));
      long seconds = Math.ceilDiv(next.expiryNanos - now, SECOND);
      if (!includes(lease)) {
        if (mayHaveCheckpoint(next)) {
          taken.add(checkpoint(lease, 0));
        }
      } else if (seconds > 0
          && seconds < lease.ttlSeconds()
          // A new leader gives every lease this much.
          && lease.inheritedSeconds() * SECOND > failoverNanos) {
        taken.add(checkpoint(lease, seconds));
      }
    }
    return taken;
  }

  private Lease checkpoint(LeaseRecord lease, long seconds) {
    unsettled.add(lease.id());
    return Lease.newBuilder().setID(lease.id()).setRemainingTTL(seconds).build();
  }

  /// The latest entry is applied, so no earlier one can follow.
  void settled() {
    unsettled.clear();
  }

  /// Repeats a reset whose proposal has failed.
  void resetAgain(LeaseDeadline deadline) {
    resets.add(deadline);
  }
}
