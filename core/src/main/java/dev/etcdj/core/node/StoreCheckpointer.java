package dev.etcdj.core.node;

import dev.etcdj.core.consensus.raftnode.Checkpoint;
import dev.etcdj.core.consensus.raftnode.Checkpointer;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.mvcc.backend.Backend;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Makes the store durable up to the applied index. The checkpointer first reads the applied index
/// on the apply loop, and then commits the backend. Because of this order, the commit includes
/// every entry up to that index.
record StoreCheckpointer(
    Supplier<ApplyLoop> applyLoop,
    Backend backend,
    LongConsumer onCheckpoint,
    Supplier<ClusterMembership> membership,
    NodeListener listener,
    LongSupplier nanoClock)
    implements Checkpointer {
  @Override
  public CompletableFuture<Checkpoint> checkpoint() {
    long startNanos = nanoClock.getAsLong();
    return applyLoop
        .get()
        .runBetweenEntries(
            point ->
                new Checkpoint(
                    point.index(),
                    point.term(),
                    ClusterMembership.confState(membership.get().members())))
        .thenCompose(checkpoint -> commit(checkpoint, startNanos));
  }

  private CompletableFuture<Checkpoint> commit(Checkpoint checkpoint, long startNanos) {
    long collectedNanos = nanoClock.getAsLong();
    return backend
        .commit()
        .thenApply(
            _ -> {
              onCheckpoint.accept(checkpoint.index());
              listener.snapshotSaved(
                  collectedNanos - startNanos, nanoClock.getAsLong() - collectedNanos);
              return checkpoint;
            });
  }
}
