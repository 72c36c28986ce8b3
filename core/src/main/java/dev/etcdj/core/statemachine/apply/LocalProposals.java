package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import org.jspecify.annotations.Nullable;

/// The proposals of this member that wait for their entries to be applied. For each entry, only the
/// member that proposed it has a waiting proposal (RAFT-123).
public interface LocalProposals {
  /// Removes and returns the proposal with this request ID, or returns null if there is none. The
  /// caller must complete the proposal.
  @Nullable PendingProposal take(long id);

  /// Called after a snapshot was installed. The snapshot may include the entries of waiting
  /// proposals. This member never applies those entries itself, so it cannot learn their results.
  void entriesSkipped();

  /// Records how long it took to apply an entry, regardless of which member proposed it.
  void applied(long nanos);

  /// A proposal that waits for its result.
  interface PendingProposal {
    /// Returns the already decoded command of this proposal, so that the apply loop need not decode
    /// `entryData`. Returns null if the proposal has no decoded command, or if `entryData` differs
    /// from the data that was proposed.
    @Nullable Command commandOf(byte[] entryData);

    /// The time at which the proposal was made, in nanoseconds of the member's monotonic clock.
    long proposedNanos();

    /// The callback that receives the result. For most client requests, the callback is the call
    /// itself, so an [ApplyListener] can use it to find the call.
    Object callback();

    /// Completes the proposal with `result`.
    void done(ApplyResult result);
  }
}
