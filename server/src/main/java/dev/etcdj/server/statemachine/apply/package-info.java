/// Turns committed entries into state changes, strictly in log order.
///
/// Read in this order: [dev.etcdj.server.statemachine.apply.ApplyTask],
/// [dev.etcdj.server.statemachine.apply.ApplyLoop], [dev.etcdj.server.statemachine.apply.Applier];
/// what an entry changes is in [dev.etcdj.server.statemachine.state].
///
/// | thread     | owns              | receives  | hands to            | may block on         |
/// |------------|-------------------|-----------|---------------------|----------------------|
/// | apply-loop | applied index,    | batches   | waiters, read waits | a full backend batch |
/// |            | all of `state`    | (bounded) |                     |                      |
///
/// Invariants: the consistent index and an entry's effects are published in one unit; a command
/// reads no clock, randomness or configuration, so every member does the same; a refusal leaves
/// nothing behind; what throws here stops the member.
@NullMarked
package dev.etcdj.server.statemachine.apply;

import org.jspecify.annotations.NullMarked;
