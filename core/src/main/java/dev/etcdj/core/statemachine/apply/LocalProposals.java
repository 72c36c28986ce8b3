package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import org.jspecify.annotations.Nullable;

/// The requests of this member that wait for their entry. Only the proposing member has one
/// (RAFT-123).
public interface LocalProposals {
  /// Takes the one of that request id, or null. Whoever takes it answers it.
  @Nullable Taken take(long id);

  /// A snapshot has taken the place of entries, and those of waiting requests may be among them.
  void entriesSkipped();

  /// An entry was applied, whoever proposed it, and that took so long.
  void applied(long nanos);

  /// A waiting request.
  interface Taken {
    /// What `entryData` says, if it is known without decoding.
    @Nullable Command commandOf(byte[] entryData);

    /// When it was made, in nanoseconds of the member's monotonic clock.
    long proposedNanos();

    /// What is told the answer.
    Object caller();

    /// The answer.
    void done(ApplyResult result);
  }
}
