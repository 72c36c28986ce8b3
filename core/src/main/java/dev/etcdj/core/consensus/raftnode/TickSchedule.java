package dev.etcdj.core.consensus.raftnode;

/// Schedules Raft's ticks, and detects pauses of the process: a very late tick shows that the
/// process was not running. The member has no other pause detector. Missed ticks are skipped,
/// because a burst of ticks after a pause would make a follower time out and start an election.
///
/// The Raft loop advances the schedule, and any thread may query the pauses.
final class TickSchedule {
  /// If a tick is late by more than this many tick intervals, the process counts as paused.
  private static final int PAUSE_TICKS = 3;

  private final long intervalNanos;

  // The time at which the next tick is due. Written while holding this object's lock. The threads
  // that renew leases read it without the lock.
  private volatile long nextNanos;

  private long pausedNanos;

  TickSchedule(RaftLoop.Ticks ticks) {
    this.intervalNanos = ticks.intervalNanos();
    this.nextNanos = ticks.nanoClock().getAsLong() + intervalNanos;
  }

  /// Returns the time until the next tick, or 0 if a tick is already due.
  long nanosUntilDue(long now) {
    return Math.max(0, nextNanos - now);
  }

  /// Consumes the tick that is due and schedules the next tick.
  ///
  /// @return how late the consumed tick is, in nanoseconds
  synchronized long take(long now) {
    long late = now - nextNanos;
    pausedNanos = pausedNanos(now);
    nextNanos = Math.max(nextNanos + intervalNanos, now + intervalNanos / 2);
    return late;
  }

  /// Returns whether the next tick is so overdue at `now` that the process must have been paused.
  /// Other threads need this check, because after a pause they may run before the Raft loop has
  /// noticed the pause.
  boolean isPaused(long now) {
    return now - nextNanos > PAUSE_TICKS * intervalNanos;
  }

  /// Returns the total time for which the process has been paused, up to `now`.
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
