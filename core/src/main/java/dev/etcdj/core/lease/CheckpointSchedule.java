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

/// Decides when a lease's remaining time is written to the log (LEASE-81), and how much time a new
/// leader gives the lease (LEASE-75). Guarded by the lock of the [Lessor].
///
/// The first checkpoint is due when no keepalive has arrived for a little more than half of the
/// TTL. If this leader has never renewed the lease, it is due after the maximum interval at the
/// latest. Further checkpoints follow every tenth of the TTL, until a renewal resets the checkpoint
/// to 0 (LEASE-54).
///
/// Invariant: no renewal is acknowledged while the lease has a checkpoint in the log, or while a
/// proposed checkpoint may still be applied.
final class CheckpointSchedule {
  private static final long SECOND = 1_000_000_000L;

  private final long maxIntervalNanos;
  private final long electionNanos;

  /// A period without a leader counts as a failover up to this length, and as an outage beyond it.
  /// This is also the time that a keepalive gets to reach the new leader.
  private final long failoverNanos;

  private final NavigableSet<LeaseDeadline> byDueTime =
      new TreeSet<>(
          (a, b) ->
              a.checkpointDueNanos == b.checkpointDueNanos
                  ? Long.compare(a.lease.id(), b.lease.id())
                  : Long.signum(a.checkpointDueNanos - b.checkpointDueNanos));

  /// The leases whose checkpoint must be reset. They go first, because keepalives wait for them.
  private final SequencedSet<LeaseDeadline> resets = new LinkedHashSet<>();

  /// The lease IDs in proposed entries that may still be applied. The IDs of a proposal that has
  /// timed out stay here until a later proposal is applied.
  private final Set<Long> inFlightIds = new HashSet<>();

  private boolean shortLeases;

  /// @param maxIntervalNanos the maximum interval between two checkpoints of a lease. A lease with
  ///     a TTL up to this value is called short. [Long#MAX_VALUE] turns checkpoints off
  CheckpointSchedule(long maxIntervalNanos, long electionNanos) {
    this.maxIntervalNanos = maxIntervalNanos;
    this.electionNanos = electionNanos;
    this.failoverNanos = 4 * electionNanos;
  }

  /// Turns checkpoints of short leases on, or turns them off and resets the existing ones.
  void includeShortLeases(boolean include) {
    boolean turnedOff = shortLeases && !include;
    shortLeases = include && maxIntervalNanos != Long.MAX_VALUE;
    if (turnedOff) {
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

  /// The time after which a keepalive counts as missed: half of the TTL plus a margin. etcd's
  /// clients renew after a third of the TTL, and many other clients after half.
  private static long missedKeepAliveNanos(LeaseRecord lease) {
    long ttl = lease.ttlSeconds() * SECOND;
    return ttl / 2 + Math.max(SECOND, ttl / 30);
  }

  private long intervalNanos(LeaseRecord lease) {
    return Math.min(maxIntervalNanos, Math.max(SECOND, lease.ttlSeconds() * SECOND / 10));
  }

  /// Returns the remaining time that a new leader gives a lease.
  ///
  /// @param leaderlessNanos how long this member has been without a working leader
  long inheritedNanos(LeaseRecord lease, long now, long leaderlessNanos) {
    long ttl = lease.ttlSeconds() * SECOND;
    long remaining = lease.remainingTtlSeconds() * SECOND;
    if (remaining <= 0) {
      return ttl + electionNanos;
    }
    // The checkpoint was taken before this member applied it, so at least `age` has passed since.
    // That time is not subtracted after an outage, because the holder could not renew. The signs of
    // an outage are a long time without a leader, or a checkpoint that is overdue.
    long age = lease.nanosSinceCheckpoint(now);
    boolean outage =
        leaderlessNanos > failoverNanos || age > intervalNanos(lease) + SECOND + failoverNanos;
    long leftNanos = outage ? remaining + electionNanos : remaining - age;
    // The checkpoint may belong to a revoked lease with the same ID.
    leftNanos = Math.max(leftNanos, ttl - lease.nanosSinceGrant(now));
    return Math.min(Math.max(leftNanos, failoverNanos), ttl + electionNanos);
  }

  /// Schedules an existing lease when this member becomes the primary.
  void promoted(LeaseDeadline deadline, long now) {
    schedule(deadline, mayHaveCheckpoint(deadline) ? now : now + firstDelayNanos(deadline.lease));
  }

  /// Schedules a new lease. A checkpoint in flight may belong to an earlier lease with the same ID.
  void granted(LeaseDeadline deadline, long now) {
    schedule(deadline, now + firstDelayNanos(deadline.lease));
    if (mayHaveCheckpoint(deadline)) {
      resets.add(deadline);
    }
  }

  /// The delay is capped, so that a long lease without keepalives expires even if every leader
  /// lasts less than half of its TTL.
  private long firstDelayNanos(LeaseRecord lease) {
    return Math.min(missedKeepAliveNanos(lease), maxIntervalNanos);
  }

  /// Reschedules a lease that has inherited its remaining time from the previous leader. The time
  /// without a keepalive under that leader counts toward the first checkpoint.
  void shortened(LeaseDeadline deadline) {
    LeaseRecord lease = deadline.lease;
    long due = deadline.expiryNanos - lease.ttlSeconds() * SECOND + missedKeepAliveNanos(lease);
    if (due - deadline.checkpointDueNanos < 0) {
      schedule(deadline, due);
    }
  }

  /// Records a keepalive.
  ///
  /// @return whether the lease's checkpoint must be reset; if so, this call has queued the reset
  boolean renewed(LeaseDeadline deadline, long now) {
    schedule(deadline, now + missedKeepAliveNanos(deadline.lease));
    boolean needsReset = mayHaveCheckpoint(deadline);
    if (needsReset) {
      resets.add(deadline);
    }
    return needsReset;
  }

  private boolean mayHaveCheckpoint(LeaseDeadline deadline) {
    return deadline.lease.remainingTtlSeconds() > 0 || inFlightIds.contains(deadline.lease.id());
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
    inFlightIds.clear();
  }

  boolean hasResets() {
    return !resets.isEmpty();
  }

  boolean hasDue(long now) {
    return hasResets() || (!byDueTime.isEmpty() && byDueTime.first().checkpointDueNanos - now <= 0);
  }

  /// Takes up to `max` checkpoints for the next entry. Remaining times are rounded up to seconds.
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
          // A new leader gives every lease at least `failoverNanos`, so a lease that is already at
          // or below that needs no checkpoint.
          && lease.remainingOrFullTtlSeconds() * SECOND > failoverNanos) {
        taken.add(checkpoint(lease, seconds));
      }
    }
    return taken;
  }

  private Lease checkpoint(LeaseRecord lease, long seconds) {
    inFlightIds.add(lease.id());
    return Lease.newBuilder().setID(lease.id()).setRemainingTTL(seconds).build();
  }

  /// Records that the latest proposal was applied. No earlier proposal can be applied after it.
  void proposalApplied() {
    inFlightIds.clear();
  }

  /// Repeats a reset whose proposal has failed.
  void retryReset(LeaseDeadline deadline) {
    resets.add(deadline);
  }
}
