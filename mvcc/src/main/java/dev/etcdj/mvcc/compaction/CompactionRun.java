package dev.etcdj.mvcc.compaction;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.hash.RowHash;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/// One compaction's walk over the rows up to its revision. It removes all but the [KeptRows], and
/// reads only the heads of rows, so its cost does not depend on the size of the values.
@OwnedBy("compaction")
final class CompactionRun {
  private final Backend backend;
  private final Compactor.Job job;
  private final RowHash hash = new RowHash();
  private final CompactionPace pace;
  private final KeptRows kept;
  private final BboltPages keptPages = new BboltPages();
  private long removedRowBytes;
  private int removed;
  private byte[] from = RevisionKey.encode(0, 0, false);

  CompactionRun(Backend backend, Compactor.Job job, CompactionPace pace) {
    this.pace = pace;
    this.backend = backend;
    this.job = job;
    this.kept = new KeptRows(job.revision());
  }

  Compactor.Job job() {
    return job;
  }

  CompactionPace pace() {
    return pace;
  }

  /// Hash over the rows walked, as HashKV of C relative to the previous compaction.
  int hash() {
    return hash.value();
  }

  /// The rows walked that stay.
  BboltPages keptPages() {
    return keptPages;
  }

  /// What the other rows walked would take in etcd's leaves.
  long removedRowBytes() {
    return removedRowBytes;
  }

  /// Rows that the last slice removed.
  int removed() {
    return removed;
  }

  /// Walks up to `limit` rows and publishes the removal of those that go.
  ///
  /// @param hasTime asked after each row; the slice ends when it says no
  /// @return whether there may be more
  boolean slice(IndexView index, int limit, long maxRemovals, BooleanSupplier hasTime) {
    List<byte[]> gone = new ArrayList<>();
    int[] rows = new int[1];
    boolean[] cutShort = new boolean[1];
    try (ReadView view = backend.read()) {
      view.scanHeads(
          from,
          RevisionKey.encode(job.revision() + 1, 0, false),
          (key, head) -> {
            byte[] changed = WireKeyValue.parse(head.bytes(), head.length()).keyBytes();
            boolean stays = kept.stays(index, key, changed);
            if (stays) {
              keptPages.add(key.length, head.valueLength());
            } else {
              gone.add(key);
              removedRowBytes += BboltPages.rowBytes(key.length, head.valueLength());
            }
            if (isHashed(stays, key)) {
              hash.add(key, head);
            }
            from = Arrays.copyOf(key, key.length + 1);
            cutShort[0] =
                ++rows[0] >= limit || gone.size() >= maxRemovals || !hasTime.getAsBoolean();
            return !cutShort[0];
          });
    }
    removed = gone.size();
    if (!gone.isEmpty()) {
      WriteBatch batch = backend.begin();
      for (byte[] key : gone) {
        batch.delete(Bucket.KEY, key);
      }
      batch.publish();
    }
    return cutShort[0];
  }

  /// KV-112 with R = C and the previous compacted revision.
  private boolean isHashed(boolean stays, byte[] row) {
    return RevisionKey.main(row) > job.previous() || (stays && !RevisionKey.isTombstone(row));
  }
}
