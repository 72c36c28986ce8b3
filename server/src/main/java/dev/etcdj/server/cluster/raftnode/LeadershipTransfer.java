package dev.etcdj.server.cluster.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Status;
import dev.etcdj.server.cluster.peer.PeerTransport;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A leader's way out of its office: decides which follower is to lead, asks raft for the transfer
/// (thesis §3.10) and tells whether it came about. One at a time; who asks meanwhile gets the same
/// outcome.
@OwnedBy("raft-loop")
final class LeadershipTransfer {
  private final RawNode node;
  private final PeerTransport peers;
  private final int electionTicks;
  private @Nullable CompletableFuture<Boolean> outcome;
  private int ticksLeft;

  /// @param electionTicks how long a transfer may take
  LeadershipTransfer(RawNode node, PeerTransport peers, int electionTicks) {
    this.node = node;
    this.peers = peers;
    this.electionTicks = electionTicks;
  }

  /// Starts a transfer, unless another member leads already or nobody can take over.
  ///
  /// @param to who is to lead; 0 for whoever is best placed
  /// @param asked completed with whether another member leads
  void begin(long to, CompletableFuture<Boolean> asked) {
    CompletableFuture<Boolean> running = outcome;
    if (running != null) {
      running.thenAccept(asked::complete);
      return;
    }
    Status status = node.status();
    if (status.softState().leader() != status.id()) {
      asked.complete(status.softState().leader() != 0);
      return;
    }
    long target = to != 0 ? to : bestPlaced(status);
    if (target == 0) {
      asked.complete(false);
      return;
    }
    outcome = asked;
    ticksLeft = electionTicks;
    node.transferLeader(target);
  }

  /// The voter that can take over soonest: one that answers, then the one with the longest log,
  /// then the one whose connection is the oldest, as etcd does (MAINT-80). 0 when none is
  /// connected.
  private long bestPlaced(Status status) {
    return status.progress().entrySet().stream()
        .filter(follower -> follower.getKey() != status.id())
        .filter(follower -> !follower.getValue().learner())
        .filter(follower -> peers.activeSince(follower.getKey()) != 0)
        .min(
            Comparator.<Map.Entry<Long, Status.ProgressView>, Boolean>comparing(
                    follower -> !follower.getValue().recentActive())
                .thenComparing(follower -> -follower.getValue().match())
                .thenComparing(follower -> peers.activeSince(follower.getKey())))
        .map(Map.Entry::getKey)
        .orElse(0L);
  }

  /// The loop has published who leads now.
  void changed(RaftView view) {
    if (view.hasLeader() && !view.isLeader()) {
      end(true);
    }
  }

  /// One tick of raft's clock, after raft has seen it.
  void tick() {
    if (outcome != null && --ticksLeft <= 0) {
      end(false);
    }
  }

  private void end(boolean anotherLeads) {
    CompletableFuture<Boolean> ended = outcome;
    if (ended != null) {
      outcome = null;
      ended.complete(anotherLeads);
    }
  }
}
