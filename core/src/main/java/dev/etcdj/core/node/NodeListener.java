package dev.etcdj.core.node;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import java.util.function.BooleanSupplier;

/// Receives the events of a [CoreNode]. The methods that return a wrapper let metrics and tests
/// observe the calls between the node's parts.
public interface NodeListener extends StateMachine.Listener {
  /// Wraps the sink that passes events from the store to the watchers.
  default KvStore.EventSink wrapEventSink(KvStore.EventSink next) {
    return next;
  }

  default StoreMetrics storeMetrics() {
    return StoreMetrics.NONE;
  }

  /// Wraps the `doWork` step of the agent that commits the backend.
  default BooleanSupplier wrapBackendWork(BooleanSupplier work) {
    return work;
  }

  /// The store is durable up to the index of a snapshot record, so the log before that record can
  /// be discarded.
  ///
  /// @param collectNanos how long the apply loop took to report its applied index
  /// @param commitNanos how long the store's commit took
  default void snapshotSaved(long collectNanos, long commitNanos) {}

  /// This member was removed from the cluster. Runs on the apply loop or in [CoreNode#start].
  void removed();

  /// The node has a fatal error and must be stopped. Any thread may call it, more than once.
  void failed(Throwable cause);
}
