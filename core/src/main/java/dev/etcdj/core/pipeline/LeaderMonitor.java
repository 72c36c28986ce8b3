package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;

/// Checks once per election timeout whether this member knows a leader. If three checks in a row
/// find no leader, it ends the streams whose clients require a leader (WATCH-101).
public final class LeaderMonitor {
  private static final int CHECKS = 3;

  private final RaftHandle raft;
  private final OpenStreams streams;
  // The number of consecutive checks that found no leader. Only the timer thread accesses it.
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
