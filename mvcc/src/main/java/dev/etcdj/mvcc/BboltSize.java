package dev.etcdj.mvcc;

import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.schema.RevisionKey;
import java.util.List;

/// Estimates what bucket `key` would take in etcd's file, which does not compress and can leave
/// half of its pages empty. Any thread reads it.
///
/// The rows that the last compaction kept are counted as it walks them. Later rows are taken to
/// fill their pages as well as all rows did that this store has seen.
final class BboltSize {
  private final BboltPages seen;

  /// Written by the compaction thread.
  private volatile Compacted compacted = new Compacted(0, 0, 0);

  /// @param removedRowBytes by all compactions since the store was opened
  private record Compacted(long keptRowBytes, long keptPageBytes, long removedRowBytes) {}

  /// @param stored the rows that the store was opened with
  BboltSize(BboltPages stored) {
    this.seen = stored;
  }

  /// Apply loop only.
  void appended(List<StoreEvent> changes) {
    for (StoreEvent change : changes) {
      seen.add(RevisionKey.BYTES + (change.delete() ? 1 : 0), change.keyValue().length);
    }
  }

  /// Compaction thread only.
  void compacted(BboltPages kept, long removedRowBytes) {
    compacted =
        new Compacted(
            kept.rowBytes(), kept.pageBytes(), compacted.removedRowBytes() + removedRowBytes);
  }

  long bytes() {
    Compacted last = compacted;
    long rowBytes = seen.rowBytes();
    long later = Math.max(0, rowBytes - last.removedRowBytes() - last.keptRowBytes());
    return last.keptPageBytes()
        + (long) ((double) later * seen.pageBytes() / Math.max(1, rowBytes));
  }
}
