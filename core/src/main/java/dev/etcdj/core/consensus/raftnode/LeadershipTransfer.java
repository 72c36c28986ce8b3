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
/// Every successful transfer is reported to [RaftEvents], even if it was requested from Raft
/// directly instead of through [#begin], and even if the election ends after the caller's request
/// has timed out.
@OwnedBy("raft-loop")
final class LeadershipTransfer {
  /// If this member steps down within this many election timeouts after it sent `TimeoutNow`, the
  /// step-down is attributed to the transfer. The period is long because the transferee requests
  /// votes only after an fsync, which may be slow.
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

  /// A `TimeoutNow` message that this member has sent to make the transferee start an election.
  private static final class SentTimeoutNow {
    final Message.TimeoutNow message;
    final TransferReason reason;
    int ticks;

    /// Completes when this member has finished sending the remaining lease times to the transferee
    /// ([RaftEvents#steppedDownFor]). It is null until this member has stepped down.
    @Nullable CompletableFuture<Void> steppedDown;

    SentTimeoutNow(Message.TimeoutNow message, TransferReason reason) {
      this.message = message;
      this.reason = reason;
    }
  }

  /// @param electionTicks the election timeout, after which a transfer counts as failed
  LeadershipTransfer(RawNode node, PeerTransport peers, RaftEvents events, int electionTicks) {
    this.node = node;
    this.peers = peers;
    this.events = events;
    this.electionTicks = electionTicks;
  }

  /// Starts a leader transfer, except in these cases:
  ///
  /// - A transfer is already running. `result` then gets the outcome of that transfer, even if its
  ///   transferee is not `to`.
  /// - This member is not the leader. `result` is then true if another leader is known.
  /// - `to` is 0 and no other voter is connected. `result` is then false.
  ///
  /// @param to the transferee, or 0 for the follower that can take over soonest
  /// @param result completes with true when another member is the leader, or with false if the
  ///     transfer takes longer than an election timeout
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

  /// Returns the connected voter that can take over soonest, or 0 if no other voter is connected.
  /// In order of importance, it prefers a voter that:
  ///
  /// 1. can serve requests;
  /// 2. has responded recently;
  /// 3. is nearly caught up and has a leader priority above 0;
  /// 4. has the highest match index;
  /// 5. has been connected the longest, which is etcd's only criterion (MAINT-80).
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

  /// Looks for a `TimeoutNow` among Raft's outgoing `messages` and remembers it, so that a later
  /// step-down can be attributed to the transfer.
  void sending(List<Message> messages) {
    for (Message message : messages) {
      if (message instanceof Message.TimeoutNow sent) {
        boolean startedHere = outcome != null && sent.to() == target;
        timeoutNow = new SentTimeoutNow(sent, startedHere ? reason : TransferReason.REQUESTED);
      }
    }
  }

  /// Calls [RaftEvents#steppedDownFor] if the new Raft state `view` shows that this member has
  /// stepped down after sending `TimeoutNow`. Call it before [RaftEvents#changed] reports the new
  /// leader, role or term.
  void beforeViewChange(RaftView view) {
    SentTimeoutNow pending = timeoutNow;
    if (pending != null
        && pending.steppedDown == null
        && (!view.isLeader() || view.term() != pending.message.term())) {
      pending.steppedDown = events.steppedDownFor(pending.message.to());
    }
  }

  /// Reports the transfer as successful if the new Raft state `view` shows that another member is
  /// the leader. Call it after [RaftEvents#changed].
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
      // Report success only after the remaining lease times have been sent to the new leader,
      // because a member that is shutting down exits as soon as it learns the outcome.
      var _ = sent.thenRun(() -> running.complete(true));
    }
  }

  /// Fails the running transfer if it has taken an election timeout, and forgets an old
  /// `TimeoutNow` that caused no step-down. Call it after each tick of Raft.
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
