package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Copies the rows of an engine into an empty one, slice by slice, while commits go on between the
/// slices. Each slice reads the newest state, so no reader stays open.
///
/// Invariant: before (`bucket`, `from`) both engines hold the same rows; from there on the target
/// holds none. Guarded by the lock under which commits are made.
final class Rewrite {
  private static final Bucket[] BUCKETS = Bucket.values();
  private static final byte[] FIRST = {};

  /// What a row outside the log counts for: a commit wants a free page on the disk for each.
  private static final int EDIT_BYTES = 512;

  private final Engine source;
  private final Engine target;
  private int bucket;
  private byte[] from = FIRST;

  /// Of the commits since the last slice.
  private long committedBytes;

  private @Nullable StorageException failure;

  Rewrite(Engine source, Engine target) {
    this.source = source;
    this.target = target;
  }

  Engine target() {
    return target;
  }

  /// Copies more than was committed since the last slice, so that no writer outruns the copy.
  ///
  /// @return whether both engines hold the same now
  /// @throws StorageException when the target could not be written, now or before
  boolean copySlice() {
    if (failure != null) {
      throw failure;
    }
    long budget = BulkIo.SLICE_BYTES + 2 * committedBytes;
    committedBytes = 0;
    MemtableBuilder slice = new MemtableBuilder();
    long id = source.durableState().id();
    Engine.Snapshot rows = Objects.requireNonNull(source.read(id, id));
    try {
      while (bucket < BUCKETS.length && readToEnd(rows, slice, budget)) {
        bucket++;
        from = FIRST;
      }
    } finally {
      rows.release();
    }
    write(slice);
    return bucket == BUCKETS.length;
  }

  /// @return false when the budget is spent before the bucket's end
  private boolean readToEnd(Engine.Snapshot rows, MemtableBuilder slice, long budget) {
    RowCursor cursor = rows.scan(BUCKETS[bucket], from);
    try {
      for (byte[] key = cursor.key(); key != null; key = cursor.key()) {
        if (slice.bytes() + (long) slice.edits() * EDIT_BYTES >= budget) {
          from = key;
          return false;
        }
        slice.change(BUCKETS[bucket], key, cursor.value());
        cursor.next();
      }
      return true;
    } finally {
      cursor.close();
    }
  }

  /// The source has committed `memtable`: repeats what it did to rows that are copied already. A
  /// failure is the rewrite's alone, and its next slice tells of it.
  void committed(Memtable memtable) {
    if (failure != null) {
      return;
    }
    committedBytes += memtable.bytes + (long) memtable.editCount * EDIT_BYTES;
    MemtableBuilder repeated = new MemtableBuilder();
    memtable.forEach(
        (in, key, value) -> {
          if (isCopied(in, key)) {
            repeated.change(in, key, value);
          }
        });
    try {
      write(repeated);
    } catch (StorageException e) {
      failure = e;
    }
  }

  private boolean isCopied(Bucket in, byte[] key) {
    return in.ordinal() == bucket ? Arrays.compareUnsigned(key, from) < 0 : in.ordinal() < bucket;
  }

  private void write(MemtableBuilder changes) {
    if (changes.operations() > 0
        && target.commit(changes.view(0)) instanceof Engine.NoRoom(var shortage)) {
      throw new StorageException(source.file(), -1, "cannot be defragmented: " + shortage.reason());
    }
  }
}
