/// Submits requests to Raft as proposals, and returns the result of each applied entry to the code
/// that proposed it.
///
/// Read in this order: [Proposer], [Proposal], [Waiters] (the waiting proposals by ID), [Timers].
///
/// | thread | does | passes work to |
/// |---|---|---|
/// | event loops | add a proposal to [Waiters] and encode its entry | the Raft loop's queue |
/// | apply-loop | removes the proposal whose entry it applies | the proposal's callback |
/// | timers | removes the proposals that have timed out | the proposals' callbacks |
///
/// Invariants: a proposal is added to [Waiters] before Raft receives it. Only the thread that
/// removes a proposal from [Waiters] completes it, so a proposal completes at most once.
@NullMarked
package dev.etcdj.core.consensus.propose;

import org.jspecify.annotations.NullMarked;
