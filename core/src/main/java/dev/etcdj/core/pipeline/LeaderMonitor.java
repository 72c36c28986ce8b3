package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;

/// Ends the streams that want a leader when three checks in a row, one per election timeout, have
/// found none (WATCH-101).
public final class LeaderMonitor {
  private static final int CHECKS = 3;

  private final RaftHandle raft;
  private final OpenStreams streams;
  // Timer thread only.
  private int missed;

  public LeaderMonitor(
      RaftHandle raft, Timers timers, long electionTimeoutNanos, OpenStreams streams) {
    this.raft = raft;
    this.streams = streams;
    timers.every(electionTimeoutNanos, this::check);
  }

  void check() {
    missed = raft.view().hasLeader() ? 0 : missed + 1;
    if (missed >= CHECKS) {
      missed = 0;
      streams.leaderLost();
    }
  }
}
