package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The interface of the Raft loop for the rest of the member. Thread-safe, and never blocks.
/// Requests go through bounded queues: a method returns false if its queue is full and the request
/// was not accepted.
public interface RaftHandle {
  /// Proposes a normal entry. The proposal stays queued while no leader is known (RAFT-142).
  ///
  /// @param listener is notified when Raft receives or drops the proposal (KV-27)
  boolean propose(Bytes data, ProposalListener listener);

  /// Like [#propose], but for a configuration change.
  boolean proposeConfChange(ConfChange change, ProposalListener listener);

  /// Requests a read index. The response is a [dev.etcdj.raft.ReadState], and it may never arrive.
  boolean readIndex(Bytes context);

  /// Delivers a batch of messages from a peer. If the loop is asleep, the calling thread runs it.
  ///
  /// @return the number of accepted messages; the others are dropped, as if the network had lost
  ///     them
  int step(List<Message> messages);

  /// Like [#step(List)], but for one message.
  default boolean step(Message message) {
    return step(List.of(message)) == 1;
  }

  /// Reports that the last message to `id` was not delivered.
  void reportUnreachable(long id);

  /// Reports that the process of member `id` has exited. If it was the leader, the other members
  /// need not wait for an election timeout.
  void reportGone(long id);

  /// Reports whether the snapshot for `id` was delivered.
  void reportSnapshot(long id, boolean failed);

  /// Starts a leader transfer to `id`, without reporting the outcome.
  void transferLeader(long id);

  /// Transfers leadership to a voter. Proposals wait during the transfer.
  ///
  /// @param id the transferee, or 0 for the follower that can take over soonest
  /// @return a future that completes, on any thread, with whether another member is the leader. It
  ///     is true immediately if that is already so. It is false immediately if no member can take
  ///     over, and after an election timeout without a new leader.
  CompletableFuture<Boolean> transferLeadership(long id, TransferReason reason);

  /// Transfers leadership to the voter `id`, with the reason [TransferReason#REQUESTED].
  default CompletableFuture<Boolean> transferLeadership(long id) {
    return transferLeadership(id, TransferReason.REQUESTED);
  }

  /// Transfers leadership to the follower that can take over soonest, with the reason
  /// [TransferReason#REQUESTED].
  default CompletableFuture<Boolean> transferLeadership() {
    return transferLeadership(0);
  }

  /// Returns the match index of every member, including the leader. The map is empty if this member
  /// is not the leader. The future completes on the Raft loop.
  CompletableFuture<Map<Long, Long>> matchIndexes();

  /// Applies a committed configuration change to Raft. The apply loop waits for the result before
  /// it applies later entries.
  CompletableFuture<ConfState> applyConfChange(ConfChange change);

  /// Returns the state as of the loop's last iteration.
  RaftView view();

  /// Returns how long writes have waited for an fsync without any completing, as of the loop's last
  /// tick. Returns 0 if no write is waiting.
  long syncStallNanos();

  /// Returns the total time for which the process has been paused since it started. Only pauses of
  /// more than three heartbeat intervals count.
  long pausedNanos();

  /// Returns whether the other members may have elected a new leader that Raft has not noticed yet.
  /// That is the case for two election timeouts after a pause or the start of a leader transfer,
  /// and when this leader has not heard from a quorum for nearly one election timeout.
  boolean mayHaveSuccessor();
}
