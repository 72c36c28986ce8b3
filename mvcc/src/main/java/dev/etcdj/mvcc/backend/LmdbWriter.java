package dev.etcdj.mvcc.backend;

import static org.lmdbjava.PutFlags.MDB_APPEND;

import java.nio.ByteBuffer;
import java.util.Arrays;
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

  /// Of the commit that is being made: whether it splits big values, and whether any row is split.
  private boolean splits;

  private boolean hasPieces;

  LmdbWriter(LmdbFile lmdb, LongSupplier nanoClock) {
    this.lmdb = lmdb;
    this.nanoClock = nanoClock;
    this.checksum = new RowChecksum(lmdb);
    this.pieces = new Pieces(lmdb);
  }

  /// Leaves that the change of one row copies: its own, and that of its pieces.
  int pagesPerEdit() {
    return hasPieces ? 2 : 1;
  }

  /// Makes `memtable` durable.
  ///
  /// @param split whether big values are stored as [Pieces]
  /// @throws org.lmdbjava.LmdbException whatever LMDB says; the transaction has ended then
  CommitTimes commit(Memtable memtable, boolean split) {
    long began = nanoClock.getAsLong();
    try (Txn<ByteBuffer> txn = lmdb.env().txnWrite()) {
      splits = split;
      hasPieces = lmdb.pieces().stat(txn).entries > 0;
      boolean changed = memtable.logSize() > 0;
      if (changed) {
        append(txn, memtable);
      }
      long appended = nanoClock.getAsLong();
      for (Bucket bucket : Bucket.values()) {
        changed |= edit(txn, bucket, memtable.edits(bucket));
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
          deletePieces(txn, Bucket.KEY, key);
        }
        boolean split = writePieces(txn, Bucket.KEY, key, value);
        LmdbFile.fill(keyRoom, key);
        PutFlags[] where = above ? AT_THE_END : ANYWHERE;
        fill(cursor.reserve(keyRoom, rowBytes(value, split), where), key, value, split);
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
      deletePieces(txn, bucket, key);
      if (value == null) {
        changed |= dbi.delete(txn, keyRoom);
      } else {
        boolean split = writePieces(txn, bucket, key, value);
        fill(dbi.reserve(txn, keyRoom, rowBytes(value, split), ANYWHERE), key, value, split);
        changed = true;
      }
      walk.next();
    }
    return changed;
  }

  private void deletePieces(Txn<ByteBuffer> txn, Bucket bucket, byte[] key) {
    if (hasPieces && bucket == Bucket.KEY) {
      pieces.delete(txn, key);
    }
  }

  /// @return false when the value is to stand in its row
  private boolean writePieces(Txn<ByteBuffer> txn, Bucket bucket, byte[] key, byte[] value) {
    if (!splits || bucket != Bucket.KEY || !pieces.canSplit(key, value)) {
      return false;
    }
    if (!hasPieces) {
      lmdb.markSplit(txn);
      hasPieces = true;
    }
    pieces.write(txn, key, value);
    return true;
  }

  private int rowBytes(byte[] value, boolean split) {
    return split ? Pieces.HEAD_BYTES : checksum.stored(value.length);
  }

  private void fill(ByteBuffer row, byte[] key, byte[] value, boolean split) {
    if (split) {
      pieces.writeHead(key, value, row);
    } else {
      checksum.write(key, value, row);
    }
  }
}
