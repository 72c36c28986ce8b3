package dev.etcdj.mvcc;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackgroundPacer;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.PinnedValues;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.compaction.Compactor;
import dev.etcdj.mvcc.compaction.KeptRows;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The whole store as of one moment, for a reader that may take minutes. A read transaction that
/// long would keep LMDB from using any freed page again, so this view holds none while its visitor
/// runs.
///
/// Rows of [Bucket#KEY] never change, and only compaction removes them. So they are read in slices,
/// each in a transaction of its own. Compactions that are scheduled later wait until the view is
/// closed. One that was under way goes on, and the view leaves out all the rows that it removes.
/// The other buckets are small, and the first use of the view copies them to memory.
///
/// Every scan shows the same rows. It throws a `StorageException` once the store is closed, as it
/// is for a leader's snapshot. One thread at a time.
public final class SlicedView implements ReadView {
  private static final int SLICE_ROWS = 2_000;
  private static final int SLICE_BYTES = 256 << 10;

  /// One of the scans of [Bucket#KEY].
  private interface Scan {
    void run(ReadView view, byte[] from, byte[] to, LentVisitor visitor);
  }

  private final Backend backend;
  private final Supplier<IndexView> index;
  private final Compactor.Hold hold;
  private final byte[] end;

  /// Rows below this key may be subject to an unfinished compaction.
  private final byte[] compactingEnd;

  private final KeptRows kept;
  private final Map<Bucket, NavigableMap<byte[], byte[]>> copied = new EnumMap<>(Bucket.class);

  /// Open until the small buckets are copied.
  private @Nullable ReadView first;

  private List<byte[]> dictionaries = List.of();
  private boolean closed;

  /// On the apply loop, between two entries.
  ///
  /// @param index the newest index; it throws if the store is closed
  SlicedView(Backend backend, StoreState state, Supplier<IndexView> index, Compactor compactor) {
    this.backend = backend;
    this.index = index;
    boolean compacting = compactor.finished() < state.compacted();
    this.compactingEnd = RevisionKey.encode(compacting ? state.compacted() + 1 : 0, 0, false);
    this.kept = new KeptRows(state.compacted());
    this.end = RevisionKey.encode(state.revision() + 1, 0, false);
    this.first = backend.read();
    this.hold = compactor.holdAfter(state.compacted());
  }

  /// Whether a compaction waits for this view to be closed. Any thread.
  public boolean delaysCompaction() {
    return hold.delaysCompaction();
  }

  @Override
  public byte @Nullable [] get(Bucket bucket, byte[] key) {
    byte[][] found = new byte[1][];
    scan(
        bucket,
        key,
        after(key),
        (_, value) -> {
          found[0] = value;
          return false;
        });
    return found[0];
  }

  @Override
  public boolean pin(Bucket bucket, byte[] key, PinnedValues into) {
    byte[] value = get(bucket, key);
    if (value != null) {
      into.add(value);
    }
    return value != null;
  }

  @Override
  public void scan(Bucket bucket, byte[] from, byte @Nullable [] to, Visitor visitor) {
    scanLent(bucket, from, to, (key, value, n) -> visitor.visit(key, Arrays.copyOf(value, n)));
  }

  @Override
  public void scanLent(Bucket bucket, byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    if (bucket == Bucket.KEY) {
      scanSlices((view, lo, hi, rows) -> view.scanLent(bucket, lo, hi, rows), from, to, visitor);
      return;
    }
    copySmallBuckets();
    for (var row : Objects.requireNonNull(copied.get(bucket)).tailMap(from).entrySet()) {
      if ((to != null && !isBelow(row.getKey(), to))
          || !visitor.visit(row.getKey(), row.getValue(), row.getValue().length)) {
        return;
      }
    }
  }

  @Override
  public void scanPacked(byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    scanSlices(ReadView::scanPacked, from, to, visitor);
  }

  /// Those of the row that the visitor of [#scanPacked] is being shown. They change when the store
  /// trains another one or is defragmented.
  @Override
  public List<byte[]> dictionaries() {
    return dictionaries;
  }

  /// Unlike the other scans, this one calls its visitor inside a transaction, so it must not block.
  @Override
  public void scanHeads(byte[] from, byte @Nullable [] to, HeadVisitor visitor) {
    copySmallBuckets();
    BackgroundPacer.Job job = backend.pacer().newJob();
    for (byte[] next = from; next != null; ) {
      try (ReadView view = backend.read()) {
        next = scanKeptHeads(view, next, limit(to), visitor);
      }
      endSlice(job);
    }
  }

  /// Yields to writes, unless a compaction waits: the store could reach its quota meanwhile.
  private void endSlice(BackgroundPacer.Job job) {
    if (!delaysCompaction()) {
      job.pause();
    }
  }

  /// Walks one slice.
  ///
  /// @return where the next slice begins; null at the end or if the visitor has stopped the scan
  private byte @Nullable [] scanKeptHeads(
      ReadView view, byte[] from, byte[] to, HeadVisitor visitor) {
    IndexView newest = index.get();
    byte[][] next = new byte[1][];
    int[] rows = new int[1];
    view.scanHeads(
        from,
        to,
        (row, head) -> {
          if (++rows[0] > SLICE_ROWS) {
            next[0] = row;
            return false;
          }
          boolean stays =
              !isBelow(row, compactingEnd)
                  || kept.stays(
                      newest, row, WireKeyValue.parse(head.bytes(), head.length()).keyBytes());
          return !stays || visitor.visit(row, head);
        });
    return next[0];
  }

  private void scanSlices(Scan scan, byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    copySmallBuckets();
    RowBuffer rows = new RowBuffer();
    BackgroundPacer.Job job = backend.pacer().newJob();
    for (byte[] next = from; next != null; ) {
      try (ReadView view = backend.read()) {
        // The store was still open after this transaction began, so nothing has replaced its rows.
        var _ = index.get();
        if (isBelow(next, compactingEnd)) {
          next =
              scanKeptHeads(
                  view,
                  next,
                  limit(to),
                  (row, _) -> {
                    scan.run(view, row, after(row), rows);
                    return !rows.isFull();
                  });
        } else {
          scan.run(view, next, limit(to), rows);
          next = null;
        }
        dictionaries = view.dictionaries();
      }
      next = rows.isFull() ? after(rows.keys.getLast()) : next;
      if (!rows.drainTo(visitor)) {
        return;
      }
      endSlice(job);
    }
  }

  /// The rows of one slice. Its arrays are used again, so that a scan leaves little garbage.
  private static final class RowBuffer implements LentVisitor {
    final List<byte[]> keys = new ArrayList<>();
    private final int[] lengths = new int[SLICE_ROWS];
    private byte[] values = {};
    private byte[] lent = {};
    private int bytes;

    @Override
    public boolean visit(byte[] key, byte[] value, int length) {
      if (values.length - bytes < length) {
        values = Arrays.copyOf(values, SLICE_BYTES + length);
      }
      System.arraycopy(value, 0, values, bytes, length);
      bytes += length;
      lengths[keys.size()] = length;
      keys.add(key);
      return !isFull();
    }

    boolean isFull() {
      return keys.size() == SLICE_ROWS || bytes >= SLICE_BYTES;
    }

    /// @return whether the visitor wants more
    boolean drainTo(LentVisitor visitor) {
      for (int row = 0, at = 0; row < keys.size(); at += lengths[row++]) {
        if (lent.length < lengths[row]) {
          lent = new byte[lengths[row]];
        }
        System.arraycopy(values, at, lent, 0, lengths[row]);
        if (!visitor.visit(keys.get(row), lent, lengths[row])) {
          return false;
        }
      }
      keys.clear();
      bytes = 0;
      return true;
    }
  }

  private void copySmallBuckets() {
    if (closed) {
      throw new IllegalStateException("view is closed");
    }
    ReadView view = first;
    if (view == null) {
      return;
    }
    for (Bucket bucket : Bucket.values()) {
      if (bucket != Bucket.KEY) {
        NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        view.scan(bucket, new byte[0], null, (key, value) -> rows.put(key, value) == null);
        copied.put(bucket, rows);
      }
    }
    first = null;
    view.close();
  }

  private byte[] limit(byte @Nullable [] to) {
    return to != null && isBelow(to, end) ? to : end;
  }

  private static boolean isBelow(byte[] left, byte[] right) {
    return Arrays.compareUnsigned(left, right) < 0;
  }

  private static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  @Override
  public void close() {
    closed = true;
    hold.release();
    if (first != null) {
      first.close();
      first = null;
    }
  }
}
