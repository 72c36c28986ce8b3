package dev.etcdj.mvcc.backend;

import static org.lmdbjava.PutFlags.MDB_APPEND;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/// Writes memtables, one LMDB transaction each. One thread at a time.
///
/// Every commit must raise LMDB's transaction number by one, since readers tell by it which
/// memtables a snapshot holds; LMDB skips a transaction that changed nothing, so that one touches a
/// row of its own.
final class LmdbWriter {
  private static final PutFlags[] AT_THE_END = {MDB_APPEND};
  private static final PutFlags[] ANYWHERE = {};

  private final LmdbFile lmdb;
  private final ByteBuffer keyRoom = LmdbFile.keyRoom();
  private final RowChecksum checksum;
  private final Pieces pieces;
  private final LongSupplier nanoClock;
  private final AtomicLong rowsWritten = new AtomicLong();

  /// Null unless the file has format 3.
  private final @Nullable PackedRowWriter packed;

  LmdbWriter(LmdbFile lmdb, LongSupplier nanoClock) {
    this.lmdb = lmdb;
    this.nanoClock = nanoClock;
    this.checksum = new RowChecksum(lmdb);
    this.pieces = new Pieces(lmdb);
    this.packed = lmdb.isPacked() ? new PackedRowWriter(lmdb) : null;
  }

  /// Leaves that the change of one row copies: its own, and that of its pieces.
  int pagesPerEdit() {
    return packed != null || lmdb.format() == StoreFormat.V2_1 ? 2 : 1;
  }

  /// Any thread.
  long rowsWritten() {
    return rowsWritten.get();
  }

  /// Makes `memtable` durable.
  ///
  /// @throws org.lmdbjava.LmdbException whatever LMDB says; the transaction has ended then
  CommitTimes commit(Memtable memtable) {
    long began = nanoClock.getAsLong();
    try (Txn<ByteBuffer> txn = lmdb.env().txnWrite()) {
      if (packed != null) {
        packed.begin();
      }
      boolean changed = memtable.logSize() > 0;
      if (changed) {
        append(txn, memtable);
      }
      long appended = nanoClock.getAsLong();
      for (Bucket bucket : Bucket.values()) {
        changed |= edit(txn, bucket, memtable.edits(bucket));
      }
      if (packed != null) {
        packed.finish(txn);
      }
      if (!changed) {
        lmdb.touch(txn);
      }
      long edited = nanoClock.getAsLong();
      txn.commit();
      return new CommitTimes(appended - began, edited - appended, nanoClock.getAsLong() - edited);
    }
  }

  /// The log is in order, and almost always above all that is there: then pages are filled one
  /// behind the other, without a search.
  private void append(Txn<ByteBuffer> txn, Memtable memtable) {
    try (Cursor<ByteBuffer> cursor = lmdb.dbi(Bucket.KEY).openCursor(txn)) {
      byte[] last = cursor.last() ? LmdbFile.copy(cursor.key()) : null;
      for (int i = 0; i < memtable.logSize(); i++) {
        byte[] key = memtable.logKey(i);
        boolean above = last == null || Arrays.compareUnsigned(key, last) > 0;
        last = above ? null : last;
        byte[] value = memtable.logValue(i);
        if (!above) {
          forget(txn, Bucket.KEY, key);
        }
        int length = packed == null ? value.length : packed.pack(txn, key, value);
        LmdbFile.fill(keyRoom, key);
        ByteBuffer room =
            cursor.reserve(keyRoom, checksum.stored(length), above ? AT_THE_END : ANYWHERE);
        checksum.write(key, packed == null ? value : packed.row(), length, room);
        rowsWritten.incrementAndGet();
      }
    }
  }

  /// Whether anything was changed.
  private boolean edit(Txn<ByteBuffer> txn, Bucket bucket, @Nullable Tree edits) {
    Dbi<ByteBuffer> dbi = lmdb.dbi(bucket);
    boolean changed = false;
    Tree.Walk walk = new Tree.Walk(edits, new byte[0]);
    for (byte[] key = walk.key(); key != null; key = walk.key()) {
      LmdbFile.fill(keyRoom, key);
      byte[] value = walk.value();
      forget(txn, bucket, key);
      if (value == null) {
        changed |= dbi.delete(txn, keyRoom);
      } else {
        int length = value.length;
        if (packed != null && bucket == Bucket.KEY) {
          length = packed.pack(txn, key, value);
          value = packed.row();
        }
        checksum.write(
            key, value, length, dbi.reserve(txn, keyRoom, checksum.stored(length), ANYWHERE));
        changed = true;
      }
      rowsWritten.incrementAndGet();
      walk.next();
    }
    return changed;
  }

  /// Deletes what a row has in other databases, before it is replaced or deleted.
  private void forget(Txn<ByteBuffer> txn, Bucket bucket, byte[] key) {
    if (bucket != Bucket.KEY) {
      return;
    }
    if (packed != null) {
      packed.forget(txn, key);
    } else if (lmdb.format() == StoreFormat.V2_1) {
      pieces.delete(txn, key);
    }
  }

  /// Frees native memory. No commit may follow.
  void close() {
    if (packed != null) {
      packed.close();
    }
  }

  /// Any thread.
  void offer(byte[] value, CompressedRow compressed) {
    if (packed != null) {
      packed.offer(value, compressed);
    }
  }
}
