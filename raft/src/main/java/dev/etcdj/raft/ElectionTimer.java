package dev.etcdj.raft;

import java.util.function.IntUnaryOperator;

/// Counts ticks since the leader was last heard or, on a leader, since it last checked its quorum;
/// and ticks since the last heartbeat. The election timeout of each role is drawn anew (RAFT-30).
///
/// Invariant: electionTicks < randomizedTimeout, unless a test has set it.
final class ElectionTimer {
  /// Least number of timeouts to draw from, so that two members seldom draw the same.
  private static final int MIN_SPREAD_TICKS = 4;

  private final int electionTicks;
  private final int heartbeatTicks;
  private final IntUnaryOperator randomInt;
  private int electionElapsed;
  private int heartbeatElapsed;
  private int randomizedTimeout;

  ElectionTimer(RaftConfig config) {
    this.electionTicks = config.timing().electionTicks();
    this.heartbeatTicks = config.timing().heartbeatTicks();
    this.randomInt = config.environment().randomInt();
  }

  /// Starts over with a new random timeout. Above E: a member whose clock is part of a tick behind
  /// has [heard the leader lately][#heardLately] at E and would refuse its vote. And not far above:
  /// nobody can write meanwhile.
  void redraw() {
    electionElapsed = 0;
    heartbeatElapsed = 0;
    int spread = Math.max(MIN_SPREAD_TICKS, electionTicks / 2);
    randomizedTimeout = electionTicks + 1 + randomInt.applyAsInt(spread);
  }

  /// The leader was heard, or a vote given.
  void restart() {
    electionElapsed = 0;
  }

  /// Leaves a fifth of the shortest timeout at most, but a whole tick for answers on their way.
  void hasten() {
    electionElapsed = Math.max(electionElapsed, randomizedTimeout - Math.max(2, electionTicks / 5));
  }

  void tick() {
    electionElapsed++;
  }

  /// Whether the election timeout of a follower or candidate is over; starts the next one if so.
  boolean electionDue() {
    return isOver(randomizedTimeout);
  }

  /// Whether a leader has to check its quorum; starts the next period if so.
  boolean quorumCheckDue() {
    return isOver(electionTicks);
  }

  private boolean isOver(int ticks) {
    if (electionElapsed < ticks) {
      return false;
    }
    electionElapsed = 0;
    return true;
  }

  /// Counts a tick of a leader.
  ///
  /// @return whether heartbeats are due
  boolean heartbeatTick() {
    if (++heartbeatElapsed < heartbeatTicks) {
      return false;
    }
    heartbeatElapsed = 0;
    return true;
  }

  /// Whether a leader was heard within the shortest election timeout (RAFT-41).
  boolean heardLately() {
    return electionElapsed < electionTicks;
  }

  int randomizedTimeout() {
    return randomizedTimeout;
  }

  /// Tests set it to make elections predictable.
  void randomizedTimeout(int ticks) {
    randomizedTimeout = ticks;
  }
}
