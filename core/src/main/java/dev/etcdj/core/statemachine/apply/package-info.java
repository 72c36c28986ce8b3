/// Applies committed entries to the replicated state, strictly in log order.
///
/// Read in this order: [ApplyTask], [ApplyLoop], [Applier]. The package `state` defines what each
/// entry changes.
///
/// | thread | owns | receives | passes results to | may block on |
/// |---|---|---|---|---|
/// | apply-loop | applied index, state | queued tasks | proposals, reads | backend commit |
///
/// `apply-loop` is a role (see the package `agent`). Two threads may run the apply loop, but never
/// at the same time:
///
/// - The thread named `apply-loop` does any kind of work.
/// - The `wal-sync` thread runs the loop inline if it has just written only a few entries and the
///   `apply-loop` thread is asleep. It applies only small batches of small entries, and only if it
///   need not wait for a backend commit. It leaves other entries, configuration changes, snapshots
///   and the tasks that run between entries to the `apply-loop` thread.
///
/// Invariants: the consistent index and the writes of an entry become visible together. A command
/// reads no clock, randomness or configuration. A refused command changes nothing. An exception
/// during apply stops the member.
@NullMarked
package dev.etcdj.core.statemachine.apply;

import org.jspecify.annotations.NullMarked;
