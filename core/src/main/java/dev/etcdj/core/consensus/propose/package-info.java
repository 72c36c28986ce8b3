/// Submits requests to Raft as proposals, and returns the result of each applied entry to its
/// caller.
///
/// Read in this order: [Proposer], [Proposal], [Waiters] (the pending proposals by ID), [Timers].
///
/// | thread | does | passes work to |
/// |---|---|---|
/// | rpc-* | registers a waiter and encodes the entry | the queue of raft-loop |
/// | apply-loop | removes the waiter of an applied entry | its callback |
/// | timers | removes waiters that have timed out | their callbacks |
///
/// Invariants: a waiter is registered before Raft sees its proposal. The thread that removes the
/// waiter completes the proposal, so it completes once.
@NullMarked
package dev.etcdj.core.consensus.propose;

import org.jspecify.annotations.NullMarked;
