package dev.etcdj.core.statemachine.apply;

/// Observes applied entries and their latency. Its methods run on the apply loop, so they must be
/// cheap and must not block.
public interface ApplyListener {
  /// Measures nothing.
  ApplyListener NONE =
      new ApplyListener() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void applied(AppliedEntry entry, long nanos) {}

        @Override
        public void localProposalApplied(
            AppliedEntry entry,
            LocalProposals.PendingProposal proposal,
            EntryTimes times,
            long appliedNanos) {}
      };

  /// Reads the monotonic clock that times the entries. The result of an entry never depends on it.
  long nanos();

  /// Called after an entry was executed, which took `nanos`.
  void applied(AppliedEntry entry, long nanos);

  /// Called after an entry that this member proposed was executed, just before its proposal is
  /// completed.
  ///
  /// @param times the timestamps of the batch in which the entry was committed
  /// @param appliedNanos the time at which the entry's writes became visible
  void localProposalApplied(
      AppliedEntry entry,
      LocalProposals.PendingProposal proposal,
      EntryTimes times,
      long appliedNanos);
}
