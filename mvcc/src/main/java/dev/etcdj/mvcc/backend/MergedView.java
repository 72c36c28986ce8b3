package dev.etcdj.mvcc.backend;

import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// The active memtable over the frozen one over the disk.
final class MergedView implements ReadView {
  private final Memtable active;
  private final @Nullable Memtable frozen;
  private final Engine.Snapshot disk;
  private boolean closed;

  MergedView(Memtable active, @Nullable Memtable frozen, Engine.Snapshot disk) {
    this.active = active;
    this.frozen = frozen;
    this.disk = disk;
  }

  @Override
  public byte @Nullable [] get(Bucket bucket, byte[] key) {
    byte[] value = lookup(bucket, key);
    if (value != null) {
      return Memtable.isDeleted(value) ? null : value;
    }
    checkOpen();
    return disk.get(bucket, key);
  }

  @Override
  public boolean pin(Bucket bucket, byte[] key, PinnedValues into) {
    checkOpen();
    byte[] value = lookup(bucket, key);
    if (value == null) {
      return disk.pin(bucket, key, into);
    }
    if (Memtable.isDeleted(value)) {
      return false;
    }
    into.add(value);
    return true;
  }

  /// What the memtables say of `key`, as [Memtable#lookup] does.
  private byte @Nullable [] lookup(Bucket bucket, byte[] key) {
    byte[] value = active.lookup(bucket, key);
    return value == null && frozen != null ? frozen.lookup(bucket, key) : value;
  }

  @Override
  public void scan(Bucket bucket, byte[] from, byte @Nullable [] to, Visitor visitor) {
    walk(
        bucket,
        from,
        to,
        (key, row) -> {
          byte[] value = row.value();
          return value == null || visitor.visit(key, value);
        });
  }

  @Override
  public void scanLent(Bucket bucket, byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    walk(bucket, from, to, (key, row) -> row.lend(key, visitor));
  }

  @Override
  public void scanHeads(byte[] from, byte @Nullable [] to, HeadVisitor visitor) {
    walk(Bucket.KEY, from, to, (key, row) -> row.lendHead(key, visitor));
  }

  @Override
  public void scanPacked(byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    walk(Bucket.KEY, from, to, (key, row) -> row.lendPacked(key, visitor));
  }

  @Override
  public List<byte[]> dictionaries() {
    checkOpen();
    return disk.dictionaries();
  }

  /// @param step is given each key with the cursor that has its value; says whether to go on
  private void walk(
      Bucket bucket, byte[] from, byte @Nullable [] to, BiPredicate<byte[], RowCursor> step) {
    checkOpen();
    RowCursor[] sources = new RowCursor[5];
    int count = active.sources(bucket, from, sources, 0);
    if (frozen != null) {
      count = frozen.sources(bucket, from, sources, count);
    }
    RowCursor below = disk.scan(bucket, from);
    try {
      if (count == 0) {
        scanOne(below, to, step);
      } else {
        sources[count++] = below;
        scanMerged(sources, count, to, step);
      }
    } finally {
      below.close();
    }
  }

  private static void scanOne(
      RowCursor source, byte @Nullable [] to, BiPredicate<byte[], RowCursor> step) {
    for (byte[] key = source.key(); key != null; key = source.key()) {
      if (isBeyond(key, to) || !step.test(key, source)) {
        return;
      }
      source.next();
    }
  }

  /// Earlier sources win where several hold a key.
  private static void scanMerged(
      RowCursor[] sources, int count, byte @Nullable [] to, BiPredicate<byte[], RowCursor> step) {
    while (true) {
      byte[] least = null;
      int winner = 0;
      for (int i = 0; i < count; i++) {
        byte[] key = sources[i].key();
        if (key != null && (least == null || Arrays.compareUnsigned(key, least) < 0)) {
          least = key;
          winner = i;
        }
      }
      if (least == null || isBeyond(least, to) || !step.test(least, sources[winner])) {
        return;
      }
      for (int i = winner; i < count; i++) {
        byte[] key = sources[i].key();
        if (key != null && Arrays.equals(key, least)) {
          sources[i].next();
        }
      }
    }
  }

  private static boolean isBeyond(byte[] key, byte @Nullable [] to) {
    return to != null && Arrays.compareUnsigned(key, to) >= 0;
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("view is closed");
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      disk.release();
    }
  }
}
