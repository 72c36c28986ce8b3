package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.PinnedValues;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.index.IndexEntry;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.schema.RevisionKey;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A read transaction of a reader: the published state, and a backend view that is opened when the
/// first value is asked for. The view comes second, so it holds every value the index names, unless
/// a compaction that was decided in between has removed it; [#rowsGone] tells.
final class SnapshotReadTxn implements ReadTxn, AutoCloseable {
  private static final byte[] GONE = new byte[0];

  private StoreState state;
  private final Backend backend;
  private @Nullable ReadView view;
  private boolean rowsGone;
  private boolean closed;

  SnapshotReadTxn(StoreState state, Backend backend) {
    this.state = state;
    this.backend = backend;
  }

  @Override
  public IndexView index() {
    return state.index();
  }

  @Override
  public long revision() {
    return state.revision();
  }

  @Override
  public long compacted() {
    return state.compacted();
  }

  /// Ignores later compactions, whose physical work the caller holds back.
  SnapshotReadTxn asCompactedAt(long compacted) {
    state = new StoreState(state.index(), state.revision(), compacted);
    return this;
  }

  /// See [KvStore#valueAt].
  Optional<byte[]> valueAt(ByteString key, long revision, CachedValues cache) {
    byte[] bytes = key.toByteArray();
    IndexEntry entry = new IndexEntry();
    if (revision < compacted() || !index().find(bytes, revision, entry)) {
      return Optional.empty();
    }
    byte[] cached = cache.find(bytes, entry.modMain(), entry.modSub());
    return Optional.of(cached != null ? cached : value(entry.modMain(), entry.modSub()));
  }

  private ReadView view() {
    ReadView from = view;
    if (from == null) {
      from = backend.read();
      view = from;
    }
    return from;
  }

  /// Appends the stored change of that revision to `into`, readable there until [#close].
  void pin(long main, int sub, PinnedValues into) {
    if (!view().pin(Bucket.KEY, RevisionKey.encode(main, sub, false), into)) {
      rowsGone = true;
    }
  }

  @Override
  public byte[] value(long main, int sub) {
    byte[] value = view().get(Bucket.KEY, RevisionKey.encode(main, sub, false));
    if (value == null) {
      rowsGone = true;
      return GONE;
    }
    return value;
  }

  /// Whether a value was missing, so that the answer must not be used.
  boolean rowsGone() {
    return rowsGone;
  }

  boolean isClosed() {
    return closed;
  }

  @Override
  public void close() {
    closed = true;
    if (view != null) {
      view.close();
    }
  }
}
