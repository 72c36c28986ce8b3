package dev.etcdj.server.raftnode;

/// When raft's clock ticks. Time during which the process did not run is not made up: a burst of
/// ticks would only make a member that was paused campaign.
///
/// The raft loop ticks; any thread may ask about past ticks.
final class TickSchedule {
  /// A tick that is later than so many shows a pause.
  private static final int PAUSE_TICKS = 3;

  private final long intervalNanos;
  private final int electionTicks;
  private long nextNanos;

  // Read by those who renew leases.
  private volatile long lastNanos;
  private volatile int doubtfulTicks;

  TickSchedule(RaftLoop.Ticks ticks) {
    this.intervalNanos = ticks.intervalNanos();
    this.electionTicks = ticks.electionTicks();
    this.lastNanos = ticks.nanoClock().getAsLong();
    this.nextNanos = lastNanos + intervalNanos;
  }

  /// 0 when a tick is due.
  long nanosUntilDue(long now) {
    return Math.max(0, nextNanos - now);
  }

  /// Takes the tick that is due.
  ///
  /// @return whether it is late by more than an interval
  boolean take(long now) {
    long late = now - nextNanos;
    if (late > PAUSE_TICKS * intervalNanos) {
      beginDoubt();
    } else {
      int left = Math.max(0, doubtfulTicks - 1);
      doubtfulTicks = left;
    }
    lastNanos = now;
    nextNanos = Math.max(nextNanos + intervalNanos, now + intervalNanos / 2);
    return late > intervalNanos;
  }

  /// Another member may lead from now on without an election timeout having passed here. Only the
  /// second check of the quorum shows it: the first still counts answers from before.
  void beginDoubt() {
    doubtfulTicks = 2 * electionTicks;
  }

  long lastNanos() {
    return lastNanos;
  }

  boolean mayHaveSuccessor() {
    return doubtfulTicks > 0;
  }
}
