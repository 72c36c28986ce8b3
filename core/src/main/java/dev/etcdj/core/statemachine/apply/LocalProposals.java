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

  /// Called when a snapshot was installed. It may cover the entries of waiting proposals, which
  /// this member then never applies.
  void entriesSkipped();

  /// Records how long it took to apply an entry, regardless of which member proposed it.
  void applied(long nanos);

  /// A proposal that waits for its result.
  interface PendingProposal {
    /// Returns the command that `entryData` encodes if the proposal already has it, which saves
    /// decoding. Otherwise returns null.
    @Nullable Command commandOf(byte[] entryData);

    /// The time of the proposal, in nanoseconds of the member's monotonic clock.
    long proposedNanos();

    /// The callback that receives the result. Listeners use it to find the client's call.
    Object callback();

    /// Completes the proposal with `result`.
    void done(ApplyResult result);
  }
}
