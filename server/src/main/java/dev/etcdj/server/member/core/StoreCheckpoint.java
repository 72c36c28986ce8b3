package dev.etcdj.server.member.core;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.server.consensus.raftnode.Checkpoint;
import dev.etcdj.server.consensus.raftnode.Checkpointer;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.statemachine.apply.ApplyLoop;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Makes the store durable at a point that the apply loop has reached: the commit that follows
/// covers at least that point.
record StoreCheckpoint(
    Supplier<ApplyLoop> applyLoop,
    Backend backend,
    SnapshotInstall received,
    Supplier<ClusterMembership> membership,
    CoreListener listener,
    LongSupplier nanoClock)
    implements Checkpointer {
  @Override
  public CompletableFuture<Checkpoint> checkpoint() {
    long began = nanoClock.getAsLong();
    return applyLoop
        .get()
        .atBoundary(
            point ->
                new Checkpoint(
                    point.index(),
                    point.term(),
                    ClusterMembership.confState(membership.get().members())))
        .thenCompose(checkpoint -> commit(checkpoint, began));
  }

  private CompletableFuture<Checkpoint> commit(Checkpoint checkpoint, long began) {
    long collected = nanoClock.getAsLong();
    return backend
        .commit()
        .thenApply(
            _ -> {
              received.removeOutdated(checkpoint.index());
              listener.snapshotSaved(collected - began, nanoClock.getAsLong() - collected);
              return checkpoint;
            });
  }
}
