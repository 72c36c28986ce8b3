package dev.etcdj.core.consensus.raftnode;

/// When raft's clock ticks, and the member's one detector of pauses: a tick that is very late shows
/// that the process did not run. That time is not made up, because a burst of ticks would only make
/// a member that was paused campaign.
///
/// The raft loop ticks; any thread may ask about pauses.
final class TickSchedule {
  /// A tick that is later than so many shows a pause.
  private static final int PAUSE_TICKS = 3;

  private final long intervalNanos;

  // Written under the monitor. Whoever renews a lease reads it without.
  private volatile long nextNanos;

  private long pausedNanos;

  TickSchedule(RaftLoop.Ticks ticks) {
    this.intervalNanos = ticks.intervalNanos();
    this.nextNanos = ticks.nanoClock().getAsLong() + intervalNanos;
  }

  /// 0 when a tick is due.
  long nanosUntilDue(long now) {
    return Math.max(0, nextNanos - now);
  }

  /// Takes the tick that is due.
  ///
  /// @return by how many nanoseconds it is late
  synchronized long take(long now) {
    long late = now - nextNanos;
    pausedNanos = pausedNanos(now);
    nextNanos = Math.max(nextNanos + intervalNanos, now + intervalNanos / 2);
    return late;
  }

  /// Whether a pause has lasted until `now`. Another thread may run before the raft loop does.
  boolean isPaused(long now) {
    return now - nextNanos > PAUSE_TICKS * intervalNanos;
  }

  /// The length of all pauses up to `now`.
  synchronized long pausedNanos(long now) {
    return pausedNanos + (isPaused(now) ? now - nextNanos : 0);
  }

  /// When the next tick is due.
  long nextNanos() {
    return nextNanos;
  }

  long intervalNanos() {
    return intervalNanos;
  }
}
