package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.membership.Membership;
import java.util.function.LongSupplier;

/// Measures how far a replica is behind, as the time that a linearizable read takes on it. That
/// needs no common clock, and goes on growing while the replica is cut off.
@ThreadSafe
public final class ReplicaLag {
  private static final long PERIOD_NANOS = 1_000_000_000L;

  private final Membership membership;
  private final LinearizableReads reads;
  private final LongSupplier nanoClock;

  private boolean inFlight;

  /// Whether the last read has not succeeded yet, or has failed.
  private boolean behind;

  /// When the first read began since the last that succeeded.
  private long behindSinceNanos;

  private long lastReadNanos;

  public ReplicaLag(Membership membership, LinearizableReads reads, LongSupplier nanoClock) {
    this.membership = membership;
    this.reads = reads;
    this.nanoClock = nanoClock;
  }

  /// Begins to measure, if the member is a replica. A voter never becomes one.
  public void start(Timers timers) {
    if (membership.isReplica()) {
      var _ = timers.every(PERIOD_NANOS, this::read);
    }
  }

  /// Returns 0 on any other member.
  public synchronized long nanos() {
    long waitNanos = behind ? nanoClock.getAsLong() - behindSinceNanos : 0;
    return membership.isReplica() ? Math.max(lastReadNanos, waitNanos) : 0;
  }

  private void read() {
    long beganNanos = nanoClock.getAsLong();
    if (membership.isReplica() && begin(beganNanos)) {
      var _ = reads.ready().whenComplete((_, failure) -> end(beganNanos, failure == null));
    }
  }

  private synchronized boolean begin(long nowNanos) {
    if (inFlight) {
      return false;
    }
    inFlight = true;
    if (!behind) {
      behind = true;
      behindSinceNanos = nowNanos;
    }
    return true;
  }

  private synchronized void end(long beganNanos, boolean succeeded) {
    inFlight = false;
    if (succeeded) {
      behind = false;
      lastReadNanos = nanoClock.getAsLong() - beganNanos;
    }
  }
}
