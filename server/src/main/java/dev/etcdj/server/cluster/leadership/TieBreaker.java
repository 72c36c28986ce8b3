package dev.etcdj.server.cluster.leadership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.server.cluster.health.LocalFaults;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.health.MemberHealth.Successor;
import dev.etcdj.server.cluster.health.MemberState;
import java.util.Map;
import java.util.function.LongSupplier;

/// Takes the place of [LeaderPriority] on a member with `--leader-priority=0`, which transfers
/// leadership as soon as a voter with a higher priority has caught up.
///
/// Writes wait during a transfer, and the successor may be unable to win. So the pause doubles with
/// each attempt that soon follows another.
public final class TieBreaker {
  private static final long FIRST_PAUSE_NANOS = 1_000_000_000L;

  /// Only a response to the previous check counts. An older one may be from a leader that has
  /// handed over to this member since, because it shuts down.
  private static final long MAX_AGE_NANOS = 3 * MemberHealth.PERIOD_NANOS / 2;

  private final MemberHealth health;
  private final RaftHandle raft;
  private final LongSupplier nanoClock;

  /// The term in which this member led at a check.
  @GuardedBy("this")
  private long term;

  @GuardedBy("this")
  private long attemptNanos;

  @GuardedBy("this")
  private long pauseNanos;

  public TieBreaker(MemberHealth health, RaftHandle raft, LongSupplier nanoClock) {
    this.health = health;
    this.raft = raft;
    this.nanoClock = nanoClock;
    this.attemptNanos = nanoClock.getAsLong();
  }

  /// On a leader, looks for a successor. Called after each check of the health.
  public synchronized void look() {
    RaftView view = raft.view();
    if (view.isLeader() && term == view.term()) {
      var _ = raft.matchIndexes().thenAccept(this::choose);
    } else if (view.isLeader()) {
      term = view.term();
    }
  }

  /// @param matches empty if this member has stopped leading
  private synchronized void choose(Map<Long, Long> matches) {
    long passedNanos = nanoClock.getAsLong() - attemptNanos;
    for (Successor voter : health.successors(matches, MAX_AGE_NANOS)) {
      if (passedNanos >= pauseNanos && isBetter(voter)) {
        boolean repeated = passedNanos < pauseNanos + LeaderPriority.FIRST_PAUSE_NANOS;
        attemptNanos += passedNanos;
        pauseNanos =
            Math.clamp(
                repeated ? 2 * pauseNanos : 0,
                FIRST_PAUSE_NANOS,
                LeaderPriority.LONGEST_PAUSE_NANOS);
        var reason =
            new TransferReason(TransferReason.Kind.PRIORITY, "this member only breaks ties");
        var _ = raft.transferLeadership(voter.id(), reason);
        return;
      }
    }
  }

  /// A voter whose disk has had a fault lately would hand leadership back.
  private static boolean isBetter(Successor voter) {
    MemberState.Disk disk = voter.disk();
    return voter.priority() > MemberHealth.TIE_BREAKER
        && (disk == null || disk.faultFreeNanos() >= LocalFaults.TRUST_NANOS);
  }
}
