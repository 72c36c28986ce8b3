package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// An input to the Raft loop.
sealed interface Input {
  /// A proposal that this member has made or that a peer has forwarded. It waits in the
  /// [ProposalQueue] until Raft can accept it, for example until a leader is known (RAFT-142).
  sealed interface Proposed extends Input {
    ProposalListener listener();
  }

  record Proposal(Bytes data, ProposalListener listener) implements Proposed {}

  record ConfProposal(ConfChange change, ProposalListener listener) implements Proposed {}

  /// A proposal that another member has forwarded and that Raft cannot accept yet, for example
  /// because a leader transfer is in progress.
  record Forwarded(Message.Propose message) implements Proposed {
    @Override
    public ProposalListener listener() {
      return () -> {};
    }
  }

  record ReadIndexRequest(Bytes context) implements Input {}

  record Received(Message message) implements Input {}

  record Unreachable(long id) implements Input {}

  /// Reports that the process of member `id` has probably exited.
  record Gone(long id) implements Input {}

  record SnapshotReport(long id, boolean failed) implements Input {}

  record Transfer(long to) implements Input {}

  /// Requests a leader transfer.
  ///
  /// @param to the transferee, or 0 for the follower that can take over soonest
  /// @param outcome completes with true if another member is the leader afterwards
  record TransferLeadership(long to, TransferReason reason, CompletableFuture<Boolean> outcome)
      implements Input {}

  /// Requests the match index of each member.
  record MatchIndexesRequest(CompletableFuture<Map<Long, Long>> result) implements Input {}

  /// Advances Raft's election timer by `ticks`, so that the first election begins sooner.
  record AdvanceTicks(int ticks) implements Input {}

  /// Requests an election without waiting for the election timeout.
  record Campaign() implements Input {}

  /// Reports that the WAL writer has processed the append `work`.
  ///
  /// @param durable true if the append needed an fsync, and is therefore durable
  record Written(Message.StorageAppend work, boolean durable) implements Input {}

  /// Reports that the apply loop has applied the entries of `work`.
  record Applied(Message.StorageApply work) implements Input {}

  /// Reports that an asynchronous read of entries from the WAL has finished.
  record EntriesLoaded() implements Input {}

  /// Applies a committed configuration change to Raft.
  record ChangeConfiguration(ConfChange change, CompletableFuture<ConfState> result)
      implements Input {}

  /// Reports that the store is durable up to the entry `checkpoint`, so older WAL segments may be
  /// released.
  record Checkpointed(Checkpoint checkpoint) implements Input {}

  /// Reports that an attempt to make the store durable ([Checkpointer]) has failed.
  record CheckpointFailed() implements Input {}
}
