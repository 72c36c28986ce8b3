package dev.etcdj.server.member.core;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.wal.WalWriter;
import java.util.function.BooleanSupplier;

/// Is told what happens in a core, and may put something of its own between its parts to count
/// or check what passes.
public interface CoreListener extends StateMachine.Listener {
  /// Counts the log's work.
  WalWriter.WalMetrics walMetrics();

  /// Puts something between the store and the watchers.
  KvStore.EventSink events(KvStore.EventSink next);

  /// Counts the store's work.
  StoreMetrics storeMetrics();

  /// Puts something around the backend's steps.
  BooleanSupplier commits(BooleanSupplier work);

  /// The store was made durable for a raft snapshot, so that the log before it can go.
  ///
  /// @param collectNanos until it was known what the snapshot holds
  /// @param commitNanos until that was durable
  void snapshotSaved(long collectNanos, long commitNanos);

  /// This member was removed from the cluster for good. Apply loop, or whoever starts it.
  void removed();

  /// The core can no longer keep its promises. Any thread, maybe more than once.
  void failed(Throwable cause);
}
