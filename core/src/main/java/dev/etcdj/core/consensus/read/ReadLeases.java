package dev.etcdj.core.consensus.read;

import dev.etcdj.raft.RaftConfig;
import java.util.function.LongSupplier;

/// Chooses the durations for lease-based reads (ADR 36). After each heartbeat, a follower promises
/// not to vote in an election for a certain time. While a quorum has made that promise, the leader
/// holds a lease, and can confirm reads without contacting the followers.
public final class ReadLeases {
  /// How long a follower promises not to vote, in heartbeat intervals. With three intervals, the
  /// leader's lease survives one lost heartbeat, and expires before the shortest allowed election
  /// timeout, which is five intervals.
  private static final int PROMISE_HEARTBEATS = 3;

  /// The longest time for which a follower may promise not to vote. All releases must use the same
  /// value: a restarted member does not know what it promised before the restart, so it does not
  /// vote for this long after it starts.
  private static final long MAX_PROMISE_NANOS = 500_000_000L;

  private ReadLeases() {}

  /// Returns Raft's settings for lease-based reads, for a member that is starting.
  ///
  /// @param firstStart whether the member has never acknowledged entries. Such a member cannot have
  ///     promised a leader not to vote, so it may vote immediately.
  public static RaftConfig.Lease of(
      boolean enabled, long heartbeatNanos, LongSupplier nanoClock, boolean firstStart) {
    long promiseNanos = Math.min(PROMISE_HEARTBEATS * heartbeatNanos, MAX_PROMISE_NANOS);
    return new RaftConfig.Lease(
        nanoClock, enabled ? promiseNanos : 0, firstStart ? 0 : MAX_PROMISE_NANOS);
  }
}
