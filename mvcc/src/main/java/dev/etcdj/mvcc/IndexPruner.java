package dev.etcdj.mvcc;

import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.proto.check.OwnedBy;
import java.util.function.LongSupplier;

/// Drops from the index, in small steps, what finished compactions have made unreachable.
@OwnedBy("apply-loop")
final class IndexPruner {
  /// A step takes some tens of microseconds, which the next writes pay so that no write waits for
  /// the whole pass.
  private static final int LEAVES_PER_STEP = 8;

  private final KeyIndex index;
  private final LongSupplier nanoClock;
  private final StoreMetrics metrics;

  /// Up to where the index was pruned, or is being.
  private long pruned;

  IndexPruner(KeyIndex index, long pruned, LongSupplier nanoClock, StoreMetrics metrics) {
    this.index = index;
    this.pruned = pruned;
    this.nanoClock = nanoClock;
    this.metrics = metrics;
  }

  /// @param finished the revision of the newest finished compaction
  boolean hasMore(long finished) {
    return index.isPruning() || finished > pruned;
  }

  /// @return false if there was nothing to do
  boolean step(long finished) {
    if (!hasMore(finished)) {
      return false;
    }
    if (!index.isPruning()) {
      index.beginPrune(finished);
      pruned = finished;
    }
    long began = nanoClock.getAsLong();
    var _ = index.pruneStep(LEAVES_PER_STEP);
    metrics.indexSlice(nanoClock.getAsLong() - began);
    return true;
  }
}
