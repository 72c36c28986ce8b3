package dev.etcdj.server.durable.snapshot;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Snapshot;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// The one source of snapshots, whoever wants one: a peer that is behind, a backup. Any thread.
public final class SnapshotTaker {
  /// How long a receiver that stands still may hold up a compaction.
  private static final long PATIENCE_NANOS = 3_000_000_000L;

  private final ApplyLoop applyLoop;
  private final ReplicatedState state;

  public SnapshotTaker(ApplyLoop applyLoop, ReplicatedState state) {
    this.applyLoop = applyLoop;
    this.state = state;
  }

  /// Takes the state between two entries. Costs next to nothing; whoever gets it closes its view,
  /// because later compactions wait for that.
  public CompletableFuture<AppliedSnapshot> take() {
    return applyLoop.runBetweenEntries(
        point ->
            new AppliedSnapshot(
                new Snapshot(
                    point.index(),
                    point.term(),
                    ClusterMembership.confState(state.membership().members()),
                    Bytes.wrap(state.membership().v2Store())),
                state.kv().openSlicedView()));
  }

  /// Takes the state to be sent once. What a slow receiver has not taken waits in `folder`.
  ///
  /// @param writer runs each walk over the store on a thread of its own
  public CompletableFuture<SnapshotSource> takeToSend(Path folder, Executor writer) {
    return take()
        .thenApplyAsync(
            taken ->
                StreamedSnapshot.begin(folder, taken, StoreSnapshot::copy, PATIENCE_NANOS, writer),
            writer);
  }

  /// As [#takeToSend], for a client that saves a backup: without the [LeaseCheckpoints].
  public CompletableFuture<SnapshotSource> takeToSave(Path folder, Executor writer) {
    return take()
        .thenApplyAsync(
            taken ->
                StreamedSnapshot.begin(
                    folder, taken, StoreSnapshot::copyForRestore, PATIENCE_NANOS, writer),
            writer);
  }

  /// As [#takeToSend], for a member of etcd-j: the values stay compressed.
  public CompletableFuture<SnapshotSource> takeToSendPacked(Path folder, Executor writer) {
    return take()
        .thenApplyAsync(
            taken -> PackedSnapshot.begin(folder, taken, PATIENCE_NANOS, writer), writer);
  }
}
