package dev.etcdj.server.cluster.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Shortens the election after the leader's process has ended, which shows when nobody listens any
/// more where it did, or after the leader was removed from the cluster. This node then forgets the
/// leader, so that others get its vote before the election timeout, and the voters stand for
/// election one after the other, so that they do not take votes from each other. If none wins
/// within an election timeout, raft's own timers go on.
///
/// A leader that lives after all loses nothing: it is followed again at its next heartbeat, and
/// stays unless a majority saw it gone.
@OwnedBy("raft-loop")
final class LeaderLoss {
  /// Time enough for two rounds of messages and a sync.
  private static final int TICKS_PER_CANDIDACY = 2;

  private final RawNode node;
  private final int electionTicks;
  private int ticks;

  /// Who may follow the lost leader, this node among them, in the order in which they stand; null
  /// while none is missed, and on a node that does not vote.
  private @Nullable List<Long> heirs;

  LeaderLoss(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// The process of member `id` has ended, or it is none any more.
  void gone(long id) {
    Status status = node.status();
    if (id == 0 || id == status.id() || id != status.softState().leader()) {
      return;
    }
    node.forgetLeader();
    List<Long> voters = status.confState().voters();
    heirs =
        voters.contains(status.id())
            ? voters.reversed().stream().filter(voter -> voter != id).toList()
            : null;
    ticks = 0;
  }

  /// One tick of raft's clock, after raft has seen it.
  void tick() {
    List<Long> candidates = heirs;
    if (candidates == null) {
      return;
    }
    Status status = node.status();
    int turn = ticks % (TICKS_PER_CANDIDACY * candidates.size());
    boolean isOver = status.softState().leader() != 0 || ticks++ >= electionTicks;
    if (isOver) {
      heirs = null;
    } else if (turn == TICKS_PER_CANDIDACY * candidates.indexOf(status.id())
        && status.softState().role() != Role.CANDIDATE) {
      var _ = node.campaign();
    }
  }
}
