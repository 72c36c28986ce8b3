package dev.etcdj.core.consensus.raftnode;

/// Detects when the other members may have elected a new leader without this leader's knowledge.
///
/// Lease renewals depend on this. A new leader extends each lease by one election timeout beyond
/// its TTL. But an isolated leader keeps its role for up to two election timeouts, and the election
/// after a transfer or a [LeaderLoss] starts without waiting for a timeout. If the old leader
/// renewed a lease in that period without a quorum, it could promise more time than the new leader
/// grants.
///
/// The Raft loop updates the state, and any thread may read it.
final class StaleLeaderDetector {
  /// A margin for the current tick and for the network delay of the last responses.
  private static final int MARGIN_TICKS = 2;

  private final int electionTicks;
  private int ticksLeft;

  // Read by the threads that renew leases.
  private volatile boolean suspected;

  StaleLeaderDetector(RaftLoop.Ticks ticks) {
    this.electionTicks = ticks.electionTicks();
  }

  /// Updates the state. Call it after each tick of Raft.
  void tick(long quorumSilentTicks) {
    ticksLeft = Math.max(0, ticksLeft - 1);
    suspected = ticksLeft > 0 || quorumSilentTicks >= electionTicks - MARGIN_TICKS;
  }

  /// Records that the process was paused, or that a leader transfer is in progress. The leader
  /// counts as possibly stale until the second quorum check, because the first check still counts
  /// responses from before the event.
  void startSuspecting() {
    ticksLeft = 2 * electionTicks + 1;
    suspected = true;
  }

  boolean mayBeStale() {
    return suspected;
  }
}
