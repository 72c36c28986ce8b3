package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.ReadView;

/// A part of the replicated state. It is held in memory, and stored in its own buckets.
///
/// Only the apply loop changes it, through methods that take the write batch of the current entry.
/// The part's writes therefore become durable atomically with the consistent index.
interface StatePart {
  /// Replaces the in-memory state with the contents of `view`. Runs on the apply loop, or before
  /// that loop starts.
  void load(ReadView view);
}
