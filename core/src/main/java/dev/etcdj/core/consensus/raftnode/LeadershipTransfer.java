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

/// Transfers leadership (thesis §3.10): chooses the transferee, starts the transfer in Raft, and
/// reports the outcome. One transfer runs at a time. A request that arrives during a transfer gets
/// the outcome of that transfer.
///
/// Every transfer is reported to [RaftEvents]. This includes one that a client or another member
/// requested from Raft directly, and one whose election takes longer than the caller waits.
@OwnedBy("raft-loop")
final class LeadershipTransfer {
  /// If this member steps down within this many election timeouts after it sent `TimeoutNow`, that
  /// counts as a transfer. The transferee requests votes only after an fsync, which may be slow.
  private static final int MAX_STEP_DOWN_TIMEOUTS = 3;

  private static final CompletableFuture<Void> COMPLETED = CompletableFuture.completedFuture(null);

  private final RawNode node;
  private final PeerTransport peers;
  private final RaftEvents events;
  private final int electionTicks;
  private @Nullable CompletableFuture<Boolean> outcome;
  private int ticksLeft;
  private long target;
  private TransferReason reason = TransferReason.REQUESTED;
  private @Nullable SentTimeoutNow timeoutNow;

  /// A `TimeoutNow` that this member has sent.
  private static final class SentTimeoutNow {
    final Message.TimeoutNow message;
    final TransferReason reason;
    int ticks;

    /// The future that [RaftEvents#steppedDownFor] returned; null while this member is the leader.
    @Nullable CompletableFuture<Void> steppedDown;

    SentTimeoutNow(Message.TimeoutNow message, TransferReason reason) {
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

  /// Starts a transfer, unless this member is not the leader or no follower can take over.
  ///
  /// @param to the transferee, or 0 to choose the best follower
  /// @param result completes with whether another member is the leader
  void begin(long to, TransferReason cause, CompletableFuture<Boolean> result) {
    CompletableFuture<Boolean> running = outcome;
    if (running != null) {
      running.thenAccept(result::complete);
      return;
    }
    Status status = node.status();
    if (status.softState().leader() != status.id()) {
      result.complete(status.softState().leader() != 0);
      return;
    }
    target = to != 0 ? to : chooseTransferee(status);
    if (target == 0) {
      result.complete(false);
      return;
    }
    outcome = result;
    reason = cause;
    ticksLeft = electionTicks;
    node.transferLeader(target);
  }

  /// Returns the connected voter that can take over soonest, or 0 if none is connected. The
  /// criteria are, in order: it can serve requests, it has responded recently, it is nearly caught
  /// up and not a tie-breaker, it has the longest log, and it has the oldest connection. The last
  /// one is etcd's criterion (MAINT-80).
  private long chooseTransferee(Status status) {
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

  /// Records any `TimeoutNow` among the messages that Raft sends during a transfer.
  void sending(List<Message> messages) {
    for (Message message : messages) {
      if (message instanceof Message.TimeoutNow sent) {
        boolean startedHere = outcome != null && sent.to() == target;
        timeoutNow = new SentTimeoutNow(sent, startedHere ? reason : TransferReason.REQUESTED);
      }
    }
  }

  /// Detects that this member has stepped down for a transfer. Call it before [RaftEvents#changed]
  /// reports a new leader, role or term.
  void beforeViewChange(RaftView view) {
    SentTimeoutNow pending = timeoutNow;
    if (pending != null
        && pending.steppedDown == null
        && (!view.isLeader() || view.term() != pending.message.term())) {
      pending.steppedDown = events.steppedDownFor(pending.message.to());
    }
  }

  /// Completes the transfer if another member is the leader. Call it after [RaftEvents#changed].
  void afterViewChange(RaftView view) {
    if (!view.hasLeader()) {
      return;
    }
    CompletableFuture<Void> sent = COMPLETED;
    SentTimeoutNow pending = timeoutNow;
    if (pending != null && pending.steppedDown != null) {
      timeoutNow = null;
      sent = pending.steppedDown;
      if (!view.isLeader()) {
        events.leadershipTransferred(view, pending.reason);
      }
    }
    CompletableFuture<Boolean> running = outcome;
    if (running != null && !view.isLeader()) {
      outcome = null;
      // The outcome waits for the data sent to the new leader, because a member that is shutting
      // down exits as soon as it has the outcome.
      var _ = sent.thenRun(() -> running.complete(true));
    }
  }

  /// Times out the transfer. Call it after each tick of Raft.
  void tick() {
    SentTimeoutNow pending = timeoutNow;
    if (pending != null
        && pending.steppedDown == null
        && ++pending.ticks > MAX_STEP_DOWN_TIMEOUTS * electionTicks) {
      timeoutNow = null;
    }
    CompletableFuture<Boolean> running = outcome;
    if (running != null && --ticksLeft <= 0) {
      outcome = null;
      LeadershipLogger.transferTimedOut(target, reason);
      running.complete(false);
    }
  }
}
