package dev.etcdj.mvcc;

/// Is told what the store does, for counting. Any thread; must be cheap and must not block.
public interface StoreMetrics {
  /// Counts nothing.
  StoreMetrics NONE =
      new StoreMetrics() {
        @Override
        public void ranged() {}

        @Override
        public void ranged(long nanos, boolean success) {}

        @Override
        public void ranTxn() {}

        @Override
        public void hashed(long nanos) {}

        @Override
        public void hashedAll(long nanos) {}

        @Override
        public void compactionStarted(long revision) {}

        @Override
        public void compactionSlice(long nanos, int removedRevisions) {}

        @Override
        public void indexSlice(long nanos) {}

        @Override
        public void compacted(long revision, long nanos) {}
      };

  /// A range was read, alone or in a transaction.
  void ranged();

  /// A range that was asked for by itself was read, or refused.
  void ranged(long nanos, boolean success);

  /// A transaction of more than one operation was executed.
  void ranTxn();

  /// A hash up to a revision was made.
  void hashed(long nanos);

  /// A hash of everything was made.
  void hashedAll(long nanos);

  /// The physical compaction at `revision` begins.
  void compactionStarted(long revision);

  /// A slice of physical compaction was done.
  void compactionSlice(long nanos, int removedRevisions);

  /// Writes waited while a slice of the index forgot what a compaction removed.
  void indexSlice(long nanos);

  /// A physical compaction is complete.
  ///
  /// @param revision up to which superseded revisions are gone
  /// @param nanos since its first slice
  void compacted(long revision, long nanos);
}
