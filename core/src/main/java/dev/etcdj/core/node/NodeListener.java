package dev.etcdj.core.node;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import java.util.function.BooleanSupplier;

/// Receives the events of a [CoreNode]. Metrics and tests override the `wrap` methods to observe
/// the calls between the node's parts.
public interface NodeListener extends StateMachine.Listener {
  /// Wraps the sink that passes events from the store to the watchers.
  default KvStore.EventSink wrapEventSink(KvStore.EventSink next) {
    return next;
  }

  default StoreMetrics storeMetrics() {
    return StoreMetrics.NONE;
  }

  /// Wraps `Backend.doWork`, the method that commits the store's pending writes to disk.
  default BooleanSupplier wrapBackendWork(BooleanSupplier work) {
    return work;
  }

  /// Called when a checkpoint has made the store durable up to an applied index. The log entries up
  /// to that index are not needed for recovery after this call.
  ///
  /// @param collectNanos how long the checkpoint waited for the apply loop to report the applied
  ///     index
  /// @param commitNanos how long the store's commit took
  default void snapshotSaved(long collectNanos, long commitNanos) {}

  /// Called when this member has been removed from the cluster. Runs on the apply loop or in
  /// [CoreNode#start].
  void removed();

  /// Called when the node has had a fatal error and must be stopped. This method may be called on
  /// any thread, and more than once.
  void failed(Throwable cause);
}
