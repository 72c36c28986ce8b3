package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.ReadView;

/// A part of the replicated state, such as the leases or the alarms. A part is held in memory, and
/// is also stored in buckets of the backend.
///
/// Only the apply loop changes a part, through methods that take the write batch of the current
/// entry. That batch also holds the consistent index, so the part's changes and the consistent
/// index become durable atomically.
interface StatePart {
  /// Replaces the in-memory state with the contents of `view`. Runs on the apply loop, or before
  /// the apply loop starts.
  void load(ReadView view);
}
