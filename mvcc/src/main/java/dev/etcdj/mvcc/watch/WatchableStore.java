package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.CachedValues;
import dev.etcdj.mvcc.KvStore;
import org.jspecify.annotations.Nullable;

/// What watchers need of a store.
interface WatchableStore {
  long revision();

  /// -1 before the first compaction.
  long compactedRevision();

  /// Changes with `from` ≤ main ≤ `to` in revision order, until the visitor returns false.
  void scan(long from, long to, KvStore.HistoryVisitor visitor);

  /// The changes of one revision with `fromSub` ≤ sub < `toSub`, until the visitor returns false.
  void scanRevision(long revision, long fromSub, long toSub, KvStore.HistoryVisitor visitor);

  /// Wire-form value of `key` at `revision`, null when absent or compacted.
  byte @Nullable [] valueAt(ByteString key, long revision, CachedValues cache);

  static WatchableStore of(KvStore store) {
    return new WatchableStore() {
      @Override
      public long revision() {
        return store.revision();
      }

      @Override
      public long compactedRevision() {
        return store.compactedRevision();
      }

      @Override
      public void scan(long from, long to, KvStore.HistoryVisitor visitor) {
        store.history(from, to, visitor);
      }

      @Override
      public void scanRevision(
          long revision, long fromSub, long toSub, KvStore.HistoryVisitor visitor) {
        store.changesOf(revision, fromSub, toSub, visitor);
      }

      @Override
      public byte @Nullable [] valueAt(ByteString key, long revision, CachedValues cache) {
        return store.valueAt(key, revision, cache);
      }
    };
  }
}
