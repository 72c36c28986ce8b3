package dev.etcdj.core.consensus.raftnode;

/// Schedules Raft's ticks, and is the member's only pause detector: a very late tick shows that the
/// process was not running. Missed ticks are skipped, because a burst of ticks would make a member
/// campaign after a pause.
///
/// The Raft loop advances the schedule, and any thread may query the pauses.
final class TickSchedule {
  /// A tick that is late by more than this many intervals indicates a pause.
  private static final int PAUSE_TICKS = 3;

  private final long intervalNanos;

  // Written under the monitor. The threads that renew leases read it without the monitor.
  private volatile long nextNanos;

  private long pausedNanos;

  TickSchedule(RaftLoop.Ticks ticks) {
    this.intervalNanos = ticks.intervalNanos();
    this.nextNanos = ticks.nanoClock().getAsLong() + intervalNanos;
  }

  /// Returns 0 if a tick is due.
  long nanosUntilDue(long now) {
    return Math.max(0, nextNanos - now);
  }

  /// Consumes the tick that is due and schedules the next one.
  ///
  /// @return the delay of this tick in nanoseconds
  synchronized long take(long now) {
    long late = now - nextNanos;
    pausedNanos = pausedNanos(now);
    nextNanos = Math.max(nextNanos + intervalNanos, now + intervalNanos / 2);
    return late;
  }

  /// Returns whether a pause has lasted until `now`. After a pause, another thread may run before
  /// the Raft loop has noticed it.
  boolean isPaused(long now) {
    return now - nextNanos > PAUSE_TICKS * intervalNanos;
  }

  /// Returns the total length of all pauses up to `now`.
  synchronized long pausedNanos(long now) {
    return pausedNanos + (isPaused(now) ? now - nextNanos : 0);
  }

  /// Returns when the next tick is due.
  long nextNanos() {
    return nextNanos;
  }

  long intervalNanos() {
    return intervalNanos;
  }
}
