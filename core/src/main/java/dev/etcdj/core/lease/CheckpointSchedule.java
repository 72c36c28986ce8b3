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

/// Decides when the leader writes a checkpoint, which records a lease's remaining TTL in the Raft
/// log (LEASE-81). Also computes how much time a new leader gives each lease (LEASE-75). The lock
/// of the [Lessor] guards this object.
///
/// A lease gets its first checkpoint when no keepalive has arrived for a little more than half of
/// its TTL. If this leader has never renewed the lease, the delay is at most `maxIntervalNanos`.
/// Further checkpoints follow every tenth of the TTL, but at least one second and at most
/// `maxIntervalNanos` apart. A renewal resets the checkpoint: it writes a remaining TTL of 0, which
/// means "no checkpoint" (LEASE-54).
///
/// Invariant: no renewal is acknowledged while the lease has a checkpoint, or while a proposed
/// checkpoint may still be applied.
final class CheckpointSchedule {
  private static final long SECOND = 1_000_000_000L;

  private final long maxIntervalNanos;
  private final long electionNanos;

  /// The longest time without a leader that counts as a normal failover; a longer time counts as an
  /// outage. A new leader also gives a checkpointed lease at least this much time (up to the TTL
  /// plus one election timeout), so that the client's keepalive can reach the new leader.
  private final long failoverNanos;

  private final NavigableSet<LeaseDeadline> byDueTime =
      new TreeSet<>(
          (a, b) ->
              a.checkpointDueNanos == b.checkpointDueNanos
                  ? Long.compare(a.lease.id(), b.lease.id())
                  : Long.signum(a.checkpointDueNanos - b.checkpointDueNanos));

  /// The leases whose checkpoint must be reset to 0. Resets are proposed before other checkpoints,
  /// because the response to a keepalive waits for the reset.
  private final SequencedSet<LeaseDeadline> resets = new LinkedHashSet<>();

  /// The IDs of the leases with a checkpoint that is proposed and may still be applied. If a
  /// proposal times out, its IDs stay here until a later proposal is applied.
  private final Set<Long> inFlightIds = new HashSet<>();

  private boolean enabled;

  /// @param maxIntervalNanos the maximum interval between two checkpoints of a lease;
  ///     [Long#MAX_VALUE] turns checkpoints off
  CheckpointSchedule(long maxIntervalNanos, long electionNanos) {
    this.maxIntervalNanos = maxIntervalNanos;
    this.electionNanos = electionNanos;
    this.failoverNanos = 4 * electionNanos;
  }

  /// Sets whether leases get checkpoints. Turning this off also queues a reset to 0 for each lease
  /// that may have one.
  void enable(boolean value) {
    boolean turnedOff = enabled && !value;
    enabled = value && maxIntervalNanos != Long.MAX_VALUE;
    if (turnedOff) {
      byDueTime.stream().filter(this::mayHaveCheckpoint).forEach(resets::add);
    }
  }

  /// Returns how long after a renewal the next keepalive counts as missed: half of the TTL plus a
  /// margin. etcd's clients renew after a third of the TTL, and many other clients after half.
  private static long missedKeepAliveNanos(LeaseRecord lease) {
    long ttl = lease.ttlSeconds() * SECOND;
    return ttl / 2 + Math.max(SECOND, ttl / 30);
  }

  private long intervalNanos(LeaseRecord lease) {
    return Math.min(maxIntervalNanos, Math.max(SECOND, lease.ttlSeconds() * SECOND / 10));
  }

  /// Returns the remaining TTL that a new leader gives a lease. A lease without a checkpoint gets
  /// its full TTL plus one election timeout. Otherwise the result is based on the checkpoint.
  ///
  /// @param leaderlessNanos how long this member has been without a working leader
  long inheritedNanos(LeaseRecord lease, long now, long leaderlessNanos) {
    long ttl = lease.ttlSeconds() * SECOND;
    long remaining = lease.remainingTtlSeconds() * SECOND;
    if (remaining <= 0) {
      return ttl + electionNanos;
    }
    // `age` is the time since this member applied the checkpoint, and is normally subtracted from
    // the remaining TTL. It is not subtracted after an outage of the cluster, because the client
    // could not renew the lease then. An outage is assumed if there was no leader for a long time,
    // or if the next checkpoint should have arrived long ago.
    long age = lease.nanosSinceCheckpoint(now);
    boolean outage =
        leaderlessNanos > failoverNanos || age > intervalNanos(lease) + SECOND + failoverNanos;
    long leftNanos = outage ? remaining + electionNanos : remaining - age;
    // The checkpoint may belong to an earlier, revoked lease with the same ID. So let the lease
    // live for at least one full TTL after its grant.
    leftNanos = Math.max(leftNanos, ttl - lease.nanosSinceGrant(now));
    return Math.min(Math.max(leftNanos, failoverNanos), ttl + electionNanos);
  }

  /// Schedules the next checkpoint of an existing lease when this member becomes the leader. The
  /// checkpoint is due immediately if the lease already has one.
  void promoted(LeaseDeadline deadline, long now) {
    schedule(deadline, mayHaveCheckpoint(deadline) ? now : now + firstDelayNanos(deadline.lease));
  }

  /// Schedules the first checkpoint of a newly granted lease.
  ///
  /// A lease ID can be reused after a revoke. If a checkpoint of the revoked lease is proposed but
  /// not applied yet, that checkpoint could wrongly shorten the new lease. In that case this method
  /// also queues a reset, which clears the checkpoint.
  void granted(LeaseDeadline deadline, long now) {
    schedule(deadline, now + firstDelayNanos(deadline.lease));
    if (mayHaveCheckpoint(deadline)) {
      resets.add(deadline);
    }
  }

  /// Returns the delay until the first checkpoint of a lease that this leader has not renewed.
  /// Without a checkpoint, each new leader restarts the lease. The delay is therefore capped, so
  /// that an abandoned long lease expires even if the leader changes more often than every half
  /// TTL.
  private long firstDelayNanos(LeaseRecord lease) {
    return Math.min(missedKeepAliveNanos(lease), maxIntervalNanos);
  }

  /// Moves the next checkpoint of a lease earlier, if needed, after the previous leader's remaining
  /// TTL has shortened the deadline. The delay until the first checkpoint then counts from the last
  /// keepalive that the previous leader received.
  void shortened(LeaseDeadline deadline) {
    LeaseRecord lease = deadline.lease;
    long due = deadline.expiryNanos - lease.ttlSeconds() * SECOND + missedKeepAliveNanos(lease);
    if (due - deadline.checkpointDueNanos < 0) {
      schedule(deadline, due);
    }
  }

  /// Postpones the next checkpoint of a lease that was just renewed. If the lease may already have
  /// a checkpoint, also queues a reset of that checkpoint to 0.
  ///
  /// @return whether a reset was queued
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

  /// Returns up to `max` checkpoints for the next Raft entry: first the queued resets, which have a
  /// remaining TTL of 0, then the checkpoints that are due. TTLs are rounded up to whole seconds.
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
      if (!enabled) {
        if (mayHaveCheckpoint(next)) {
          taken.add(checkpoint(lease, 0));
        }
      } else if (seconds > 0
          && seconds < lease.ttlSeconds()
          // A checkpoint cannot shorten a lease below `failoverNanos`. If the last checkpoint or
          // the full TTL is already that short, another checkpoint would gain nothing.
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

  /// Records that the latest checkpoint proposal was applied. No checkpoint is in flight after
  /// that, because an earlier proposal cannot be applied after a later one.
  void proposalApplied() {
    inFlightIds.clear();
  }

  /// Queues the reset of a lease's checkpoint again, after the proposal with that reset has failed.
  void retryReset(LeaseDeadline deadline) {
    resets.add(deadline);
  }
}
