package dev.etcdj.mvcc;

import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.compaction.Compactor;

/// Keeps the hashes and sizes that compactions find, and passes their times on.
record CompactionListener(StoreMetrics metrics, CompactionHashes hashes, BboltSize bboltSize)
    implements Compactor.Listener {
  @Override
  public void started(long revision) {
    metrics.compactionStarted(revision);
  }

  @Override
  public void sliced(long nanos, int removed) {
    metrics.compactionSlice(nanos, removed);
  }

  @Override
  public void hashed(int hash, long previous, long revision) {
    hashes.compacted(hash, previous, revision);
  }

  @Override
  public void measured(BboltPages kept, long removedRowBytes) {
    bboltSize.compacted(kept, removedRowBytes);
  }

  @Override
  public void finished(long revision, long nanos) {
    metrics.compacted(revision, nanos);
  }
}
