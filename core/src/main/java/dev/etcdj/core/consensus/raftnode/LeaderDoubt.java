package dev.etcdj.core.consensus.raftnode;

/// Tells a leader when the others may have elected a successor of whom raft has not heard.
///
/// A successor gives each lease one election timeout more than its time to live. A leader that
/// hears nobody leads on for up to two, and elections after a transfer or a [LeaderLoss] take no
/// time. So what the leader renews by itself in that time may be more than the successor keeps.
///
/// The raft loop reports; any thread may ask.
final class LeaderDoubt {
  /// For the tick that is under way, and for the time that the last answers took to come.
  private static final int MARGIN_TICKS = 2;

  private final int electionTicks;
  private int ticksLeft;

  // Read by those who renew leases.
  private volatile boolean doubts;

  LeaderDoubt(RaftLoop.Ticks ticks) {
    this.electionTicks = ticks.electionTicks();
  }

  /// One tick of raft's clock, after raft has seen it.
  void tick(long quorumSilentTicks) {
    ticksLeft = Math.max(0, ticksLeft - 1);
    doubts = ticksLeft > 0 || quorumSilentTicks >= electionTicks - MARGIN_TICKS;
  }

  /// The leader has stood still, or asks another member to take over. It doubts until the second
  /// check of the quorum: the first still counts answers from before.
  void begin() {
    ticksLeft = 2 * electionTicks + 1;
    doubts = true;
  }

  boolean doubts() {
    return doubts;
  }
}
