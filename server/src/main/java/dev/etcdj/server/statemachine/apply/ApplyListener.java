package dev.etcdj.server.statemachine.apply;

/// Is told how long entries took. On the apply loop; must be cheap and must not block.
///
/// Requests are named by the number of their field in `InternalRaftRequest`.
public interface ApplyListener {
  /// Measures nothing.
  ApplyListener NONE =
      new ApplyListener() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void applied(int request, boolean success, long nanos) {}

        @Override
        public void answered(
            int request,
            boolean success,
            LocalProposals.Taken proposal,
            EntryTimes times,
            long applied) {}
      };

  /// The monotonic clock by which entries are measured. What apply does never depends on it.
  long nanos();

  /// An entry was executed.
  void applied(int request, boolean success, long nanos);

  /// It was a request of this member.
  ///
  /// @param times of the entries that were committed together with it
  /// @param applied when its effects were there
  void answered(
      int request, boolean success, LocalProposals.Taken proposal, EntryTimes times, long applied);
}
