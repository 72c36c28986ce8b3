package dev.etcdj.core.consensus.raftnode;

/// Detects when the other members may have elected a new leader without this leader's knowledge.
///
/// A leader needs this to renew clients' leases safely without asking a quorum. A new leader gives
/// each lease its full TTL plus one election timeout, which covers the renewals that the old leader
/// made until about then. But an isolated leader keeps its role for up to two election timeouts,
/// and the election after a leader transfer or a [LeaderLoss] does not wait for a timeout. If the
/// old leader renewed a lease during that period, the new leader could expire the lease earlier
/// than the client was promised.
///
/// The Raft loop updates the state, and any thread may read it.
final class StaleLeaderDetector {
  /// A leader that does not hear from a quorum counts as possibly stale this many ticks before the
  /// election timeout. The margin covers the partly elapsed current tick and the network delay of
  /// the followers' last responses.
  private static final int MARGIN_TICKS = 2;

  private final int electionTicks;
  private int ticksLeft;

  // Read by the threads that renew leases.
  private volatile boolean suspected;

  StaleLeaderDetector(RaftLoop.Ticks ticks) {
    this.electionTicks = ticks.electionTicks();
  }

  /// Decides again whether this leader may be stale. Call it after each tick of Raft.
  ///
  /// @param quorumSilentTicks the number of ticks since this leader last heard from a quorum
  void tick(long quorumSilentTicks) {
    ticksLeft = Math.max(0, ticksLeft - 1);
    suspected = ticksLeft > 0 || quorumSilentTicks >= electionTicks - MARGIN_TICKS;
  }

  /// Marks this leader as possibly stale for two election timeouts. Call it after a pause of the
  /// process and during a leader transfer. Raft checks the quorum once per election timeout
  /// (CheckQuorum). The first check may still count responses from before the pause or transfer, so
  /// only the second check proves that this member is still the leader.
  void startSuspecting() {
    ticksLeft = 2 * electionTicks + 1;
    suspected = true;
  }

  boolean mayBeStale() {
    return suspected;
  }
}
