package dev.etcdj.server.member.assembly;

import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.durable.InitialCluster;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Shortens the first wait for a leader after a start (RAFT-112), which is there for a leader to be
/// heard.
///
/// Nobody leads a cluster that is being made, or a member that is alone: one member campaigns as
/// soon as it can reach a majority. A member that comes back skips most of the wait once it has
/// found others.
final class FirstElection {
  private static final long ALONE_NANOS = 2_000_000L;
  private static final long MAKING_NANOS = 50_000_000L;
  private static final long LOOK_NANOS = 100_000_000L;
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  private final RaftLoop raft;
  private final Membership membership;
  private final PeerTransport peers;
  private final LongSupplier appliedIndex;
  private final int electionTicks;
  private Timers.@Nullable Handle looking;
  private long looks;

  FirstElection(
      RaftLoop raft,
      Membership membership,
      PeerTransport peers,
      LongSupplier appliedIndex,
      int electionTicks) {
    this.raft = raft;
    this.membership = membership;
    this.peers = peers;
    this.appliedIndex = appliedIndex;
    this.electionTicks = electionTicks;
  }

  /// @param made the cluster that is being made, null when there is one
  void start(Timers timers, @Nullable InitialCluster made) {
    List<Member> members = made == null ? membership.members() : made.members();
    if (made != null || members.size() == 1) {
      long pause = members.size() == 1 ? ALONE_NANOS : MAKING_NANOS;
      looking = timers.every(pause, () -> campaign(members, pause));
    } else {
      looking = timers.every(LOOK_NANOS, this::skipWait);
    }
  }

  /// The member with the lowest id does, so that they do not take votes from each other.
  private void campaign(List<Member> members, long pause) {
    long reached = members.stream().filter(this::isReached).count();
    boolean first = members.stream().allMatch(member -> member.id() >= membership.self());
    boolean applied = appliedIndex.getAsLong() >= raft.view().committed();
    if (first && applied && reached > members.size() / 2 && !raft.view().hasLeader()) {
      raft.campaign();
    }
    stopLooking(raft.view().hasLeader(), pause);
  }

  private boolean isReached(Member member) {
    return member.id() == membership.self() || peers.activeSince(member.id()) != 0;
  }

  private void skipWait() {
    boolean found =
        !raft.view().hasLeader()
            && membership.members().stream()
                .anyMatch(member -> member.id() != membership.self() && isReached(member));
    if (found) {
      raft.advanceTicks(electionTicks - 2);
    }
    stopLooking(found || raft.view().hasLeader(), LOOK_NANOS);
  }

  private void stopLooking(boolean over, long everyNanos) {
    if ((over || ++looks * everyNanos >= PATIENCE_NANOS) && looking != null) {
      looking.cancel();
    }
  }
}
