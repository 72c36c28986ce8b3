package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import java.util.function.BooleanSupplier;

/// Checks once per election timeout whether this member knows a leader. If three checks in a row
/// find no leader, it ends the streams whose clients require a leader (WATCH-101).
///
/// A check does not count while this member's disk has stalled and a quorum is connected. When all
/// disks stall, an etcd leader sends no heartbeats, but etcd's followers are blocked too and keep
/// their streams. No other member would serve those clients better.
public final class LeaderMonitor {
  private static final int CHECKS = 3;

  private final RaftHandle raft;
  private final BooleanSupplier quorumIsConnected;
  private final long electionTimeoutNanos;
  private final OpenStreams streams;
  // The number of consecutive checks that found no leader. Only the timer thread accesses it.
  private int missed;

  public LeaderMonitor(
      RaftHandle raft,
      BooleanSupplier quorumIsConnected,
      Timers timers,
      long electionTimeoutNanos,
      OpenStreams streams) {
    this.raft = raft;
    this.quorumIsConnected = quorumIsConnected;
    this.electionTimeoutNanos = electionTimeoutNanos;
    this.streams = streams;
    timers.every(electionTimeoutNanos, this::check);
  }

  void check() {
    if (raft.view().hasLeader()) {
      missed = 0;
    } else if (raft.syncStallNanos() < electionTimeoutNanos || !quorumIsConnected.getAsBoolean()) {
      missed++;
    }
    if (missed >= CHECKS) {
      missed = 0;
      streams.leaderLost();
    }
  }
}
