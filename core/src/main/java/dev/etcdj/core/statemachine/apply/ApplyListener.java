package dev.etcdj.core.statemachine.apply;

/// Observes applied entries and their latency. Its methods run on the apply loop, so they must be
/// cheap and must not block.
public interface ApplyListener {
  /// A listener that does nothing.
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

  /// Reads the monotonic clock, to measure how long entries take to apply. The result of an entry
  /// never depends on this clock.
  long nanos();

  /// Called after an entry with a request was applied.
  ///
  /// @param nanos how long the entry took to apply
  void applied(AppliedEntry entry, long nanos);

  /// Called after an entry that this member proposed was applied, just before the proposal is
  /// completed.
  ///
  /// @param times when the entry's batch was appended, synced and committed
  /// @param appliedNanos the time at which the entry's writes became visible
  void localProposalApplied(
      AppliedEntry entry,
      LocalProposals.PendingProposal proposal,
      EntryTimes times,
      long appliedNanos);
}
