package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.RowHead;
import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.compaction.CompactionMarks;
import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.KeyRows;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.StorageException;
import java.util.LinkedHashMap;
import java.util.Map;

/// What one pass over the stored rows yields when the store is opened.
///
/// @param revision the current revision (KV-107)
/// @param pages that the rows would fill in etcd
record RestoredState(KeyIndex index, long revision, CompactionMarks marks, BboltPages pages) {

  /// Reads the heads of all rows and attaches the live keys to their leases, in the order of the
  /// puts.
  ///
  /// @param mostIndexBytes memory for the index
  /// @throws StorageException if a row cannot be read
  /// @throws IndexTooLargeException if the index takes more
  static RestoredState load(Backend backend, LeaseAttachments leases, long mostIndexBytes) {
    Loader loader = new Loader(mostIndexBytes);
    CompactionMarks marks;
    try (ReadView view = backend.read()) {
      marks = CompactionMarks.read(view);
      view.scanHeads(new byte[0], null, loader);
    }
    if (loader.oldestDeletion <= marks.finished()) {
      // A compaction keeps the tombstones of its own revision in the store, but not in the index.
      loader.index.beginPrune(marks.finished());
      var _ = loader.index.pruneStep(Integer.MAX_VALUE);
    }
    loader.index.trim();
    loader.leaseOf.forEach(
        (key, lease) -> {
          // A key may name a lease that is gone (LEASE-24).
          if (leases.exists(lease)) {
            leases.attach(key, lease);
          }
        });
    long revision = Math.max(Math.max(1, loader.lastMain), marks.compacted());
    return new RestoredState(loader.index, revision, marks, loader.pages);
  }

  private static final class Loader implements ReadView.HeadVisitor {
    private final KeyIndex index = new KeyIndex();
    private final Map<ByteString, Long> leaseOf = new LinkedHashMap<>();
    private final BboltPages pages = new BboltPages();
    private final long mostIndexBytes;
    private long lastMain;
    private long oldestDeletion = Long.MAX_VALUE;

    Loader(long mostIndexBytes) {
      this.mostIndexBytes = mostIndexBytes;
    }

    @Override
    public boolean visit(byte[] row, RowHead head) {
      WireKeyValue kv = KeyRows.parse(row, head.bytes(), head.length());
      pages.add(row.length, head.valueLength());
      boolean tombstone = RevisionKey.isTombstone(row);
      lastMain = RevisionKey.main(row);
      if (head.length() == 0 && !tombstone) {
        // Only carries a revision.
        index.load(new byte[0], lastMain, (int) RevisionKey.sub(row), lastMain, 1, 0);
        return true;
      }
      byte[] key = kv.keyBytes();
      index.load(
          key,
          lastMain,
          (int) RevisionKey.sub(row),
          tombstone ? 0 : kv.createRevision(),
          tombstone ? 0 : kv.version(),
          tombstone ? 0 : kv.valueLength(head.valueLength()));
      oldestDeletion = tombstone ? Math.min(oldestDeletion, lastMain) : oldestDeletion;
      noteLease(key, tombstone ? 0 : kv.lease());
      if (index.bytes() > mostIndexBytes) {
        throw new IndexTooLargeException(mostIndexBytes);
      }
      return true;
    }

    private void noteLease(byte[] key, long lease) {
      if (lease == 0 && leaseOf.isEmpty()) {
        return;
      }
      ByteString shared = UnsafeByteOperations.unsafeWrap(key);
      leaseOf.remove(shared);
      if (lease != 0) {
        leaseOf.put(shared, lease);
      }
    }
  }
}
