package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.consensus.raftnode.RaftView;
import java.util.function.LongSupplier;

/// Records when this member last became leader, and when it last lost its leader. These two times
/// decide which error a timed-out request gets (KV-25, KV-26). The Raft loop writes the times, and
/// any thread may read them.
public final class LeaderHistory {
  private static final long NEVER = Long.MIN_VALUE;

  private final LongSupplier nanoClock;
  private boolean leading;
  // The Raft loop writes the volatile fields. Other threads, such as the timer thread, read them.
  private volatile long becameLeaderNanos = NEVER;
  private volatile long leaderlessSinceNanos;
  private volatile boolean leaderless = true;
  private volatile boolean hasHadLeader;

  public LeaderHistory(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.leaderlessSinceNanos = nanoClock.getAsLong();
  }

  /// Records a change of leader or role. Runs on the Raft loop.
  public void changed(RaftView view) {
    if (view.isLeader() && !leading) {
      becameLeaderNanos = nanoClock.getAsLong();
    }
    leading = view.isLeader();
    if (!view.hasLeader() && !leaderless) {
      leaderlessSinceNanos = nanoClock.getAsLong();
    }
    leaderless = !view.hasLeader();
    if (view.hasLeader()) {
      hasHadLeader = true;
    }
  }

  /// Returns whether this member knew a leader at some time in the last `windowNanos`.
  boolean knewLeaderWithin(long windowNanos) {
    return hasHadLeader && !leaderlessSince(nanoClock.getAsLong() - windowNanos);
  }

  /// Returns whether this member has been without a leader for the whole time since `startNanos`.
  boolean leaderlessSince(long startNanos) {
    return leaderless && leaderlessSinceNanos - startNanos <= 0;
  }

  /// Returns whether a request that started at `startNanos` started before this member last became
  /// leader, but less than `windowNanos` before.
  boolean startedBeforeElection(long startNanos, long windowNanos) {
    long became = becameLeaderNanos;
    return became != NEVER && startNanos - became < 0 && startNanos - (became - windowNanos) > 0;
  }
}
