package dev.etcdj.server.consensus.raftnode;

/// When raft's clock ticks. Time during which the process did not run is not made up: a burst of
/// ticks would only make a member that was paused campaign.
///
/// The raft loop ticks; any thread may ask about past ticks.
final class TickSchedule {
  private final long intervalNanos;
  private long nextNanos;

  // Read by those who renew leases.
  private volatile long lastNanos;

  TickSchedule(RaftLoop.Ticks ticks) {
    this.intervalNanos = ticks.intervalNanos();
    this.lastNanos = ticks.nanoClock().getAsLong();
    this.nextNanos = lastNanos + intervalNanos;
  }

  /// 0 when a tick is due.
  long nanosUntilDue(long now) {
    return Math.max(0, nextNanos - now);
  }

  /// Takes the tick that is due.
  ///
  /// @return by how many nanoseconds it is late
  long take(long now) {
    long late = now - nextNanos;
    lastNanos = now;
    nextNanos = Math.max(nextNanos + intervalNanos, now + intervalNanos / 2);
    return late;
  }

  long lastNanos() {
    return lastNanos;
  }

  long intervalNanos() {
    return intervalNanos;
  }
}
