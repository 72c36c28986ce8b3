package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// What the raft loop offers the rest of the member. Any thread; nothing here blocks. Hand-over
/// goes through a bounded inbox: false means it is full and nothing was taken.
public interface RaftHandle {
  /// Proposes a normal entry. Waits inside while no leader is known (RAFT-142).
  ///
  /// @param listener told what becomes of it (KV-27)
  boolean propose(Bytes data, ProposalListener listener);

  /// Proposes a configuration change. As [#propose].
  boolean proposeConfChange(ConfChange change, ProposalListener listener);

  /// Asks for a read index; the answer comes as a [dev.etcdj.raft.ReadState] or not at all.
  boolean readIndex(Bytes context);

  /// Takes messages that a peer sent together. If the loop sleeps, the calling thread does its
  /// work.
  ///
  /// @return how many of them were taken; the others are lost, as in a network
  int step(List<Message> messages);

  /// Takes a message from a peer, as [#step(List)].
  default boolean step(Message message) {
    return step(List.of(message)) == 1;
  }

  /// The last message to `id` was not delivered.
  void reportUnreachable(long id);

  /// The process of member `id` has ended. If it led, the others need not wait for an election
  /// timeout.
  void reportGone(long id);

  /// The snapshot sent to `id` arrived or failed.
  void reportSnapshot(long id, boolean failed);

  /// Asks raft to hand leadership to `id`.
  void transferLeader(long id);

  /// Hands leadership to a voter. Proposals wait meanwhile.
  ///
  /// @param id 0 for the follower that can take over soonest
  /// @return whether another member leads. True at once if one does already, false at once if
  ///     nobody can take over, and false after an election timeout without a new leader. Completed
  ///     on any thread.
  CompletableFuture<Boolean> transferLeadership(long id, TransferReason reason);

  /// Hands leadership to the voter `id` on request.
  default CompletableFuture<Boolean> transferLeadership(long id) {
    return transferLeadership(id, TransferReason.REQUESTED);
  }

  /// Hands leadership to the follower that can take over soonest, on request.
  default CompletableFuture<Boolean> transferLeadership() {
    return transferLeadership(0);
  }

  /// Up to which index each member's log is known to be the leader's, itself among them; empty when
  /// this member does not lead. Completed on the raft loop.
  CompletableFuture<Map<Long, Long>> matchIndexes();

  /// Puts a committed change into force; the apply loop waits for it before later entries.
  CompletableFuture<ConfState> applyConfChange(ConfChange change);

  /// State as of the last turn of the loop.
  RaftView view();

  /// How long the log has waited for its disk without a word, in nanoseconds; 0 while nothing
  /// waits. As of the loop's last tick.
  long syncStallNanos();

  /// For how long the process has not run since the start, in nanoseconds. It counts pauses of more
  /// than three heartbeat intervals.
  long pausedNanos();

  /// Whether the loop has stood still, or has offered its leadership to another member, within its
  /// last two election timeouts, or leads and has heard no quorum for nearly one. The others may
  /// have another leader by now, and raft has not had the time to notice.
  boolean mayHaveSuccessor();
}
