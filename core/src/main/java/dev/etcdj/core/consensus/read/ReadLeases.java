package dev.etcdj.core.consensus.read;

import dev.etcdj.raft.RaftConfig;
import java.util.function.LongSupplier;

/// Chooses the durations for lease-based reads (ADR 36). A leader's lease consists of its
/// followers' promises not to vote for a certain time.
public final class ReadLeases {
  /// The length of a promise. The lease survives one lost heartbeat, and expires before the
  /// shortest allowed election timeout, which is five heartbeats.
  private static final int PROMISE_HEARTBEATS = 3;

  /// This limit is part of the protocol. A member does not vote for this long after it starts,
  /// because it does not know which settings or release it ran with before.
  private static final long MAX_PROMISE_NANOS = 500_000_000L;

  private ReadLeases() {}

  /// Returns Raft's settings for a member that starts now.
  ///
  /// @param firstStart whether the member has never acknowledged entries, and so made no promise
  public static RaftConfig.Lease of(
      boolean enabled, long heartbeatNanos, LongSupplier nanoClock, boolean firstStart) {
    long promiseNanos = Math.min(PROMISE_HEARTBEATS * heartbeatNanos, MAX_PROMISE_NANOS);
    return new RaftConfig.Lease(
        nanoClock, enabled ? promiseNanos : 0, firstStart ? 0 : MAX_PROMISE_NANOS);
  }
}
