package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// An input to the Raft loop.
sealed interface Input {
  /// A proposal from a client. It stays in its queue while no leader is known (RAFT-142).
  sealed interface FromClient extends Input {
    ProposalListener listener();
  }

  record Proposal(Bytes data, ProposalListener listener) implements FromClient {}

  record ConfProposal(ConfChange change, ProposalListener listener) implements FromClient {}

  /// A proposal that another member has forwarded and that must wait, such as during a leader
  /// transfer.
  record Forwarded(Message.Propose message) implements FromClient {
    @Override
    public ProposalListener listener() {
      return () -> {};
    }
  }

  record ReadIndexRequest(Bytes context) implements Input {}

  record Received(Message message) implements Input {}

  record Unreachable(long id) implements Input {}

  /// The process of a member has exited.
  record Gone(long id) implements Input {}

  record SnapshotReport(long id, boolean failed) implements Input {}

  record Transfer(long to) implements Input {}

  /// Requests a leader transfer and its outcome.
  ///
  /// @param to the transferee, or 0 to choose the best follower
  record TransferLeadership(long to, TransferReason reason, CompletableFuture<Boolean> outcome)
      implements Input {}

  /// Requests the match index of each member.
  record MatchIndexesRequest(CompletableFuture<Map<Long, Long>> result) implements Input {}

  /// Shortens the first election timeout by this many ticks.
  record AdvanceTicks(int ticks) implements Input {}

  /// Starts an election without waiting for the election timeout.
  record Campaign() implements Input {}

  /// The WAL writer has finished `work`.
  ///
  /// @param durable whether the work required an fsync, which has then completed
  record Written(Message.StorageAppend work, boolean durable) implements Input {}

  /// The apply loop has finished `work`.
  record Applied(Message.StorageApply work) implements Input {}

  /// A read of entries from the WAL has finished.
  record EntriesLoaded() implements Input {}

  /// Applies a committed configuration change to Raft.
  record ChangeConfiguration(ConfChange change, CompletableFuture<ConfState> result)
      implements Input {}

  /// The store is durable up to the checkpoint, so the log may be compacted.
  record Checkpointed(Checkpoint checkpoint) implements Input {}

  /// The requested checkpoint has failed.
  record CheckpointFailed() implements Input {}
}
