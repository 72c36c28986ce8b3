/// Applies committed entries to the state, strictly in log order.
///
/// Read in this order: [ApplyTask], [ApplyLoop], [Applier]. The package `state` defines what each
/// entry changes.
///
/// | thread | owns | receives | passes results to | may block on |
/// |---|---|---|---|---|
/// | apply-loop | applied index, state | bounded batches | proposals, reads | a full backend |
///
/// Invariants: the consistent index and the writes of an entry are published together. A command
/// reads no clock, randomness or configuration. A refused command changes nothing. An exception
/// stops the member.
@NullMarked
package dev.etcdj.core.statemachine.apply;

import org.jspecify.annotations.NullMarked;
