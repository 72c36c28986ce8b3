package dev.etcdj.core.consensus.raftnode;

import java.util.concurrent.CompletableFuture;

/// Makes the store durable, so that older log entries can be deleted.
@FunctionalInterface
public interface Checkpointer {
  /// Commits the store. The future completes with the last applied entry that is known to be
  /// durable.
  CompletableFuture<Checkpoint> checkpoint();
}
