package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.ReadView;

/// A part of what the log changes. It lives in memory and in the store, in buckets of its own.
///
/// The apply loop alone changes it, by methods that take the write batch of the entry in hand: what
/// the part writes there becomes durable together with the consistent index, or not at all.
interface StatePart {
  /// Replaces everything by what `view` shows. Apply loop, or before it runs.
  void load(ReadView view);
}
