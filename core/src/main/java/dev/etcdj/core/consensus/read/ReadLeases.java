package dev.etcdj.core.consensus.read;

import dev.etcdj.raft.RaftConfig;
import java.util.function.LongSupplier;

/// Chooses the times of lease reads for a member (ADR 36).
public final class ReadLeases {
  /// The lease outlasts one lost heartbeat, and ends before the shortest election timeout of five.
  private static final int PROMISE_HEARTBEATS = 3;

  /// Part of the protocol: a member waits this long after a start, because it does not know with
  /// which settings or release it ran before.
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
