package dev.etcdj.core.node;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import java.util.function.BooleanSupplier;

/// Receives the events of a [Node]. The methods that return a wrapper let metrics and tests observe
/// what passes between its parts.
public interface NodeListener extends StateMachine.Listener {
  /// Wraps the path of events from the store to the watchers.
  default KvStore.EventSink events(KvStore.EventSink next) {
    return next;
  }

  default StoreMetrics storeMetrics() {
    return StoreMetrics.NONE;
  }

  /// Wraps the step of the backend's agent.
  default BooleanSupplier commits(BooleanSupplier work) {
    return work;
  }

  /// The store is durable for a snapshot record, so the log before that record can be discarded.
  ///
  /// @param collectNanos the time until the apply loop had reported its position
  /// @param commitNanos the time of the store's commit
  default void snapshotSaved(long collectNanos, long commitNanos) {}

  /// This member was removed from the cluster. It runs on the apply loop or in [Node#start].
  void removed();

  /// The node has a fatal error and must be stopped. Any thread may call it, more than once.
  void failed(Throwable cause);
}
