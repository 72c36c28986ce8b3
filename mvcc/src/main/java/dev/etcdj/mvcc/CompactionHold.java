package dev.etcdj.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.compaction.Compactor;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Delays the physical work of later compactions, so that a [PagedRange] or the history that
/// watchers need stays readable. All other readers see those compactions at once. Thread-safe.
public final class CompactionHold implements AutoCloseable {
  private final KvStore store;
  private final Compactor.Hold hold;
  private final long compacted;

  @GuardedBy("this")
  private boolean closed;

  private CompactionHold(KvStore store) {
    this.store = store;
    this.compacted = store.compactedRevision();
    this.hold = store.compactor.holdAfter(compacted);
  }

  /// Holds the store that `range` reads.
  public static CompactionHold on(PagedRange range) {
    return on(range.store);
  }

  /// Keeps the history of `store` from [#compactedRevision] on.
  public static CompactionHold on(KvStore store) {
    while (true) {
      CompactionHold hold = new CompactionHold(store);
      // A compaction is visible before it is queued, so none can have started unseen.
      if (hold.compacted == store.compactedRevision()) {
        return hold;
      }
      hold.close();
    }
  }

  /// Keeps `ranges` readable until [#close].
  ///
  /// @return false if a compaction had passed one of them before this hold began
  public boolean protect(List<PagedRange> ranges) {
    return ranges.stream()
        .allMatch(range -> range.store.equals(store) && range.use(this, compacted));
  }

  /// The store's compacted revision when this hold began.
  public long compactedRevision() {
    return compacted;
  }

  /// Whether a compaction waits for [#close].
  public boolean delaysCompaction() {
    return hold.delaysCompaction();
  }

  /// As [KvStore#valueAt], and finds the values that this hold keeps.
  public byte @Nullable [] valueAt(ByteString key, long revision, CachedValues cache) {
    return read(txn -> txn.valueAt(key, revision, cache)).orElse(null);
  }

  synchronized <T> T read(Function<SnapshotReadTxn, T> query) {
    return store.read(closed ? query : txn -> query.apply(txn.asCompactedAt(compacted)));
  }

  @Override
  public synchronized void close() {
    closed = true;
    hold.release();
  }
}
