package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Status;
import dev.etcdj.raft.message.Message;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A leader's way out of its office: decides which follower is to lead, asks raft for the transfer
/// (thesis §3.10) and tells whether it came about. One at a time; who asks meanwhile gets the same
/// outcome.
///
/// Every transfer is reported to [RaftEvents], also one that a client or another member asked raft
/// for, and one whose election takes longer than the caller waits.
@OwnedBy("raft-loop")
final class LeadershipTransfer {
  /// For how many election timeouts after `TimeoutNow` the end of this member's leadership counts
  /// as a transfer. The successor asks for votes only after an fsync, which may be slow.
  private static final int OFFER_TIMEOUTS = 3;

  private static final CompletableFuture<Void> NOTHING = CompletableFuture.completedFuture(null);

  private final RawNode node;
  private final PeerTransport peers;
  private final RaftEvents events;
  private final int electionTicks;
  private @Nullable CompletableFuture<Boolean> outcome;
  private int ticksLeft;
  private long target;
  private TransferReason reason = TransferReason.REQUESTED;
  private @Nullable Offer offer;

  /// A `TimeoutNow` that this member has sent.
  private static final class Offer {
    final Message.TimeoutNow message;
    final TransferReason reason;
    int ticks;

    /// What [RaftEvents#steppedDownFor] returned; null while this member leads.
    @Nullable CompletableFuture<Void> steppedDown;

    Offer(Message.TimeoutNow message, TransferReason reason) {
      this.message = message;
      this.reason = reason;
    }
  }

  /// @param electionTicks how long a transfer may take
  LeadershipTransfer(RawNode node, PeerTransport peers, RaftEvents events, int electionTicks) {
    this.node = node;
    this.peers = peers;
    this.events = events;
    this.electionTicks = electionTicks;
  }

  /// Starts a transfer, unless another member leads already or nobody can take over.
  ///
  /// @param to who is to lead; 0 for whoever is best placed
  /// @param asked completed with whether another member leads
  void begin(long to, TransferReason why, CompletableFuture<Boolean> asked) {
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
    target = to != 0 ? to : bestPlaced(status);
    if (target == 0) {
      asked.complete(false);
      return;
    }
    outcome = asked;
    reason = why;
    ticksLeft = electionTicks;
    node.transferLeader(target);
  }

  /// The voter that can take over soonest: one that answers, then the one with the longest log,
  /// then the one whose connection is the oldest, as etcd does (MAINT-80). 0 when none is
  /// connected. A voter that cannot serve is the last choice, and a tie-breaker the one before.
  private long bestPlaced(Status status) {
    return status.progress().entrySet().stream()
        .filter(follower -> follower.getKey() != status.id())
        .filter(follower -> !follower.getValue().learner())
        .filter(follower -> peers.activeSince(follower.getKey()) != 0)
        .min(
            Comparator.<Map.Entry<Long, Status.ProgressView>, Boolean>comparing(
                    follower -> !events.canServe(follower.getKey()))
                .thenComparing(follower -> !follower.getValue().recentActive())
                .thenComparing(
                    follower -> !events.isPreferred(follower.getKey(), follower.getValue().match()))
                .thenComparing(follower -> -follower.getValue().match())
                .thenComparing(follower -> peers.activeSince(follower.getKey())))
        .map(Map.Entry::getKey)
        .orElse(0L);
  }

  /// Raft sends `messages` while it transfers leadership.
  void sending(List<Message> messages) {
    for (Message message : messages) {
      if (message instanceof Message.TimeoutNow sent) {
        boolean begunHere = outcome != null && sent.to() == target;
        offer = new Offer(sent, begunHere ? reason : TransferReason.REQUESTED);
      }
    }
  }

  /// The loop is about to tell the member of a new leader, role or term.
  void changing(RaftView view) {
    Offer made = offer;
    if (made != null
        && made.steppedDown == null
        && (!view.isLeader() || view.term() != made.message.term())) {
      made.steppedDown = events.steppedDownFor(made.message.to());
    }
  }

  /// The loop has published who leads now.
  void changed(RaftView view) {
    if (!view.hasLeader()) {
      return;
    }
    CompletableFuture<Void> sent = NOTHING;
    Offer made = offer;
    if (made != null && made.steppedDown != null) {
      offer = null;
      sent = made.steppedDown;
      if (!view.isLeader()) {
        events.handedOver(view, made.reason);
      }
    }
    CompletableFuture<Boolean> ended = outcome;
    if (ended != null && !view.isLeader()) {
      outcome = null;
      // A member that shuts down exits on this outcome.
      var _ = sent.thenRun(() -> ended.complete(true));
    }
  }

  /// One tick of raft's clock, after raft has seen it.
  void tick() {
    Offer made = offer;
    if (made != null && made.steppedDown == null && ++made.ticks > OFFER_TIMEOUTS * electionTicks) {
      offer = null;
    }
    CompletableFuture<Boolean> ended = outcome;
    if (ended != null && --ticksLeft <= 0) {
      outcome = null;
      LeaderNews.transferOverdue(target, reason);
      ended.complete(false);
    }
  }
}
