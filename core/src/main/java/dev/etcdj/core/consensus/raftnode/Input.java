package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// What reaches the raft loop.
sealed interface Input {
  /// Of a client; waits in its queue while no leader is known (RAFT-142).
  sealed interface FromClient extends Input {
    ProposalListener listener();
  }

  record Proposal(Bytes data, ProposalListener listener) implements FromClient {}

  record ConfProposal(ConfChange change, ProposalListener listener) implements FromClient {}

  /// Of another member's client; came while leadership was handed over.
  record Forwarded(Message.Propose message) implements FromClient {
    @Override
    public ProposalListener listener() {
      return () -> {};
    }
  }

  record ReadIndexRequest(Bytes context) implements Input {}

  record Received(Message message) implements Input {}

  record Unreachable(long id) implements Input {}

  /// The process of a member has ended.
  record Gone(long id) implements Input {}

  record SnapshotReport(long id, boolean failed) implements Input {}

  record Transfer(long to) implements Input {}

  /// Hand leadership over and tell what came of it.
  ///
  /// @param to 0 for whoever is best placed
  record TransferLeadership(long to, TransferReason reason, CompletableFuture<Boolean> outcome)
      implements Input {}

  /// Say how far the logs of the members match.
  record AskMatchIndexes(CompletableFuture<Map<Long, Long>> answer) implements Input {}

  /// Skip this many ticks of the first election wait.
  record AdvanceTicks(int ticks) implements Input {}

  /// Do not wait for the election timeout.
  record Campaign() implements Input {}

  /// The log writer is done with `work`.
  ///
  /// @param durable whether the work was to be made durable, and is
  record Written(Message.StorageAppend work, boolean durable) implements Input {}

  /// The apply loop is done with `work`.
  record Applied(Message.StorageApply work) implements Input {}

  /// A read of entries from the WAL has ended.
  record EntriesLoaded() implements Input {}

  /// A committed configuration change to put into force.
  record ChangeConfiguration(ConfChange change, CompletableFuture<ConfState> inForce)
      implements Input {}

  /// The store is durable up to here, so the log may be cut.
  record Checkpointed(Checkpoint checkpoint) implements Input {}

  /// The checkpoint that was asked for could not be made.
  record CheckpointFailed() implements Input {}
}
