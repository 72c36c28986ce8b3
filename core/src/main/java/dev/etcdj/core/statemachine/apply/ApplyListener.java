package dev.etcdj.core.statemachine.apply;

/// Is told how long entries took. On the apply loop; must be cheap and must not block.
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
        public void answered(
            AppliedEntry entry, LocalProposals.Taken proposal, EntryTimes times, long applied) {}
      };

  /// The monotonic clock by which entries are measured. What apply does never depends on it.
  long nanos();

  /// An entry was executed.
  void applied(AppliedEntry entry, long nanos);

  /// It was a request of this member, which is answered next.
  ///
  /// @param times of the entries that were committed together with it
  /// @param applied when its effects were there
  void answered(AppliedEntry entry, LocalProposals.Taken proposal, EntryTimes times, long applied);
}
