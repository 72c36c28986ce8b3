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

/// Brings leadership to the member in which the operator wants it (`--leader-priority`).
///
/// A leader hands over to the voter with the highest priority, if that is above its own and the
/// voter's disk has had no fault lately. Members of etcd have the default priority.
///
/// Leadership cannot go back and forth for this: a leader has led for a while before it hands over,
/// and its successor has been connected for as long. Each pause of a member is twice as long as the
/// one before, so that a preferred member which comes and goes does ever less harm.
///
/// A member with the lowest priority has [TieBreaker] in place of this.
public final class LeaderPriority {
  static final long FIRST_PAUSE_NANOS = 10_000_000_000L;
  static final long LONGEST_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  /// After this time without a hand-over the pauses begin anew.
  static final long FORGET_NANOS = 3_600_000_000_000L;

  private final int own;
  private final MemberHealth health;
  private final RaftHandle raft;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private long term;

  /// When this member began to lead, or last tried to hand over.
  @GuardedBy("this")
  private long sinceNanos;

  @GuardedBy("this")
  private long pauseNanos = FIRST_PAUSE_NANOS;

  /// @param own this member's priority
  public LeaderPriority(int own, MemberHealth health, RaftHandle raft, LongSupplier nanoClock) {
    this.own = own;
    this.health = health;
    this.raft = raft;
    this.nanoClock = nanoClock;
  }

  /// On a leader, looks for a voter with a higher priority. Called after each check of the health.
  public void look() {
    RaftView view = raft.view();
    if (view.isLeader() && hasPaused(view.term()) && health.peers().anyPriorityAbove(own)) {
      var _ = raft.matchIndexes().thenAccept(this::choose);
    }
  }

  private synchronized boolean hasPaused(long currentTerm) {
    long now = nanoClock.getAsLong();
    if (term != currentTerm) {
      if (now - sinceNanos > FORGET_NANOS) {
        pauseNanos = FIRST_PAUSE_NANOS;
      }
      term = currentTerm;
      sinceNanos = now;
    }
    return now - sinceNanos >= pauseNanos;
  }

  /// @param matches empty if this member has stopped leading
  private synchronized void choose(Map<Long, Long> matches) {
    for (Successor voter : health.successors(matches, 2 * MemberHealth.PERIOD_NANOS)) {
      if (voter.priority() > own && isSteady(voter) && hasPaused(term)) {
        sinceNanos = nanoClock.getAsLong();
        pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
        String why = "its priority is %d, and this member's is %d".formatted(voter.priority(), own);
        var _ =
            raft.transferLeadership(
                voter.id(), new TransferReason(TransferReason.Kind.PRIORITY, why));
        return;
      }
    }
  }

  private boolean isSteady(Successor voter) {
    MemberState.Disk disk = voter.disk();
    return nanoClock.getAsLong() - health.activeSince(voter.id()) >= FIRST_PAUSE_NANOS
        && (disk == null || disk.faultFreeNanos() >= LocalFaults.TRUST_NANOS);
  }
}
