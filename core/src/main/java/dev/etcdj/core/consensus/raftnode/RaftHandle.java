package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The interface through which the rest of the member uses the Raft loop. It is thread-safe and
/// never blocks. Most requests go through bounded queues. If the queue is full, the request is
/// dropped, and a method that returns a boolean returns false. [#reportSnapshot] and the methods
/// that return a future never drop a request.
public interface RaftHandle {
  /// Proposes a normal entry. The proposal stays queued while no leader is known (RAFT-142). If no
  /// other write is in flight, the calling thread may run the Raft loop inline.
  ///
  /// @param listener is called before Raft receives the proposal, and if Raft drops it (KV-27)
  boolean propose(Bytes data, ProposalListener listener);

  /// Like [#propose], but for a configuration change.
  boolean proposeConfChange(ConfChange change, ProposalListener listener);

  /// Requests a read index for a linearizable read. The response goes to [RaftEvents#readStates]
  /// with the same `context`. It may never arrive, for example if there is no leader.
  boolean readIndex(Bytes context);

  /// Delivers a batch of messages from a peer to Raft. If the Raft loop's own thread is asleep, the
  /// calling thread runs the loop inline.
  ///
  /// @return the number of accepted messages; the others are dropped, as if the network had lost
  ///     them
  int step(List<Message> messages);

  /// Like [#step(List)], but for one message.
  default boolean step(Message message) {
    return step(List.of(message)) == 1;
  }

  /// Reports that the last message to member `id` was not delivered.
  void reportUnreachable(long id);

  /// Reports that the process of member `id` has probably exited. If that member was the leader,
  /// the next election can start without waiting for an election timeout.
  void reportGone(long id);

  /// Reports whether the snapshot that was sent to member `id` was delivered.
  void reportSnapshot(long id, boolean failed);

  /// Starts a leader transfer to `id`, without reporting the outcome.
  void transferLeader(long id);

  /// Transfers leadership to a voter. Proposals wait during the transfer. If a transfer is already
  /// running, this call only waits for the outcome of that transfer.
  ///
  /// @param id the transferee, or 0 for the follower that can take over soonest
  /// @return a future that may complete on any thread. It completes with true as soon as another
  ///     member is the leader, which may already be the case. It completes with false if no leader
  ///     is known, if no member can take over, or if the transfer takes longer than an election
  ///     timeout.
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

  /// Returns this member's Raft state (leader, role, term and commit index) as of the Raft loop's
  /// last iteration.
  RaftView view();

  /// Returns how long WAL appends have been waiting for an fsync, counted from the last completed
  /// fsync if that is later. Returns 0 if no append is waiting. The value is updated once per tick.
  long syncStallNanos();

  /// Returns the total time for which the process has been paused since it started, for example by
  /// garbage collection. Only pauses of more than three heartbeat intervals count.
  long pausedNanos();

  /// Returns whether the other members may have elected a new leader that this member does not know
  /// of yet. That is the case for two election timeouts after a pause of the process or a leader
  /// transfer, and while this leader has not heard from a quorum for nearly one election timeout or
  /// longer.
  boolean mayHaveSuccessor();
}
