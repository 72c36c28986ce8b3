package dev.etcdj.mvcc.backend;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;

/// A read transaction that is used again and again, by one thread at a time.
final class LmdbReader implements Engine.Snapshot {
  /// [#id] of a reader that holds no snapshot.
  static final long IDLE = -1;

  private final LmdbEngine engine;
  private final ByteBuffer keyRoom = LmdbFile.keyRoom();
  private final RowChecksum checksum;
  private final Pieces pieces;
  private final PackedRowReader packed;
  private final WalkedPages walked = new WalkedPages();
  private final Consumer<ByteBuffer> walkedPiece = walked::read;
  private final LmdbFile lmdb;
  private final Txn<ByteBuffer> txn;
  private long id;

  /// Stands on the row of [Bucket#KEY] that was read last. Keys that are neighbours were often
  /// written one after the other, so the next row of an answer is mostly on the same page, and LMDB
  /// need not go through the tree. The first row of an answer has no neighbour: a cursor would only
  /// cost. Null until there was a second one.
  private @Nullable Cursor<ByteBuffer> rows;

  /// Whether the present user has read a row of [Bucket#KEY].
  private boolean hasRead;

  /// The state that `rows` sees.
  private long rowsId = IDLE;

  /// Opens a transaction on the newest snapshot.
  LmdbReader(LmdbEngine engine, LmdbFile lmdb) {
    this.engine = engine;
    this.lmdb = lmdb;
    this.checksum = new RowChecksum(lmdb);
    this.pieces = new Pieces(lmdb);
    this.packed = new PackedRowReader(lmdb);
    try {
      txn = lmdb.env().txnRead();
    } catch (LmdbException e) {
      throw lmdb.failure("cannot begin a read", e);
    }
    id = txn.getId();
    if (lmdb.newestId() != id) {
      renew();
    }
  }

  /// The state this reader sees, or [#IDLE].
  long id() {
    return id;
  }

  /// For statistics.
  Txn<ByteBuffer> txn() {
    return txn;
  }

  /// Where the newest row of [Bucket#KEY] lies in the map, 0 without one.
  long lastRowAddress() {
    Cursor<ByteBuffer> cursor = rows();
    return cursor.last() ? MemorySegment.ofBuffer(cursor.val()).address() : 0;
  }

  /// Moves to the newest snapshot.
  ///
  /// LMDB takes the number of the newest commit first, and its roots after that, out of a page that
  /// the commit after the next one writes over. A thread that stands still in between would see
  /// newer rows under an older number. So a snapshot counts only if it is still the newest one when
  /// it is complete.
  void renew() {
    do {
      idle();
      try {
        txn.renew();
      } catch (LmdbException e) {
        throw engine.failure("cannot renew a read", e);
      }
      id = txn.getId();
    } while (lmdb.newestId() != id);
  }

  /// Gives up the snapshot, so that its pages can be used again.
  void idle() {
    if (id != IDLE) {
      txn.reset();
      id = IDLE;
      rowsId = IDLE;
    }
  }

  /// Ends the transaction for good.
  void end() {
    try {
      if (id == IDLE) {
        txn.renew(); // closing one that was reset would keep its place among the readers
      }
      if (rows != null) {
        rows.close();
      }
      txn.close();
    } catch (LmdbException ignored) {
      // LMDB has failed for good. The place is freed with the environment.
    }
  }

  @Override
  public byte @Nullable [] get(Bucket bucket, byte[] key) {
    ByteBuffer value = lend(bucket, key);
    if (value == null) {
      return null;
    }
    if (isPacked(bucket)) {
      return unpack(key, value, byte[]::new);
    }
    SplitValue split = split(bucket, key, value, _ -> {});
    return split != null ? split.read(byte[]::new) : checksum.copy(bucket, key, value);
  }

  /// Nothing in the map changes under a transaction that is open, so addresses stay good.
  @Override
  public boolean pin(Bucket bucket, byte[] key, PinnedValues into) {
    ByteBuffer value = lend(bucket, key);
    if (value == null) {
      return false;
    }
    if (isPacked(bucket)) {
      pinPacked(key, value, into);
      return true;
    }
    SplitValue split = split(bucket, key, value, _ -> {});
    if (split != null) {
      into.add(split, split.length());
    } else {
      into.addDirect(checksum.inPlace(bucket, key, value));
    }
    return true;
  }

  private void pinPacked(byte[] key, ByteBuffer row, PinnedValues into) {
    if (packed.load(key, row) == null) {
      into.addDirect(row.slice(row.position() + 1, packed.valueLength()));
    } else {
      into.add(
          buffers -> unpack(key, Objects.requireNonNull(lend(Bucket.KEY, key)), buffers),
          packed.valueLength());
    }
  }

  private byte[] unpack(byte[] key, ByteBuffer row, IntFunction<byte[]> buffers) {
    var _ = packed.load(key, row);
    return packed.value(txn, buffers, _ -> {});
  }

  private boolean isPacked(Bucket bucket) {
    return bucket == Bucket.KEY && lmdb.isPacked();
  }

  @Override
  public List<byte[]> dictionaries() {
    return lmdb.dictionaries().list();
  }

  private @Nullable SplitValue split(
      Bucket bucket, byte[] key, ByteBuffer row, Consumer<ByteBuffer> read) {
    try {
      return pieces.find(txn, bucket, key, row, read);
    } catch (LmdbException e) {
      throw engine.failure("cannot read", e);
    }
  }

  /// The value of `key` in the map, in a buffer that the next call uses again.
  private @Nullable ByteBuffer lend(Bucket bucket, byte[] key) {
    if (key.length == 0 || key.length > WriteBatch.MAX_KEY_BYTES) {
      return null;
    }
    LmdbFile.fill(keyRoom, key);
    try {
      if (bucket != Bucket.KEY || !hasRead) {
        hasRead |= bucket == Bucket.KEY;
        return engine.dbi(bucket).get(txn, keyRoom);
      }
      Cursor<ByteBuffer> cursor = rows();
      return cursor.get(keyRoom, GetOp.MDB_SET) ? cursor.val() : null;
    } catch (LmdbException e) {
      throw engine.failure("cannot read", e);
    }
  }

  private Cursor<ByteBuffer> rows() {
    Cursor<ByteBuffer> cursor = rows;
    if (cursor == null) {
      cursor = engine.dbi(Bucket.KEY).openCursor(txn);
      rows = cursor;
    } else if (rowsId != id) {
      cursor.renew(txn);
    }
    rowsId = id;
    return cursor;
  }

  @Override
  public RowCursor scan(Bucket bucket, byte[] from) {
    try {
      Walk walk = new Walk(bucket, engine.dbi(bucket).openCursor(txn));
      walk.seek(from);
      return walk;
    } catch (LmdbException e) {
      throw engine.failure("cannot scan", e);
    }
  }

  @Override
  public void release() {
    hasRead = false;
    packed.trim();
    engine.release(this);
  }

  /// A cursor. The value is copied when asked for, so a skipped one costs nothing.
  private final class Walk implements RowCursor {
    private final Bucket bucket;
    private final Cursor<ByteBuffer> cursor;
    private byte @Nullable [] key;
    private byte[] valueRoom = {};

    Walk(Bucket bucket, Cursor<ByteBuffer> cursor) {
      this.bucket = bucket;
      this.cursor = cursor;
    }

    /// Longer keys than LMDB takes are looked for by what it takes.
    private void seek(byte[] from) {
      if (from.length == 0) {
        stand(cursor.first());
        return;
      }
      int length = Math.min(from.length, WriteBatch.MAX_KEY_BYTES);
      keyRoom.clear().put(from, 0, length).flip();
      stand(cursor.get(keyRoom, GetOp.MDB_SET_RANGE));
      while (key != null && Arrays.compareUnsigned(key, from) < 0) {
        stand(cursor.next());
      }
    }

    private void stand(boolean found) {
      key = found ? LmdbFile.copy(cursor.key()) : null;
    }

    @Override
    public byte @Nullable [] key() {
      return key;
    }

    @Override
    public byte[] value() {
      byte[] at = key;
      if (at == null) {
        throw new IllegalStateException("the cursor is at the end");
      }
      if (isPacked(bucket)) {
        return load(at).value(txn, byte[]::new, walkedPiece);
      }
      ByteBuffer lent = cursor.val();
      SplitValue split = split(bucket, at, lent, walkedPiece);
      if (split != null) {
        return split.read(byte[]::new);
      }
      byte[] value = checksum.copy(bucket, at, lent);
      walked.read(lent);
      return value;
    }

    @Override
    public boolean lend(byte[] at, ReadView.LentVisitor to) {
      if (isPacked(bucket)) {
        return to.visit(at, load(at).value(txn, this::room, walkedPiece), packed.valueLength());
      }
      ByteBuffer lent = cursor.val();
      SplitValue split = split(bucket, at, lent, walkedPiece);
      if (split != null) {
        split.copyTo(room(split.length()));
        return to.visit(at, valueRoom, split.length());
      }
      int length = checksum.copy(bucket, at, lent, room(lent.remaining()));
      walked.read(lent);
      return to.visit(at, valueRoom, length);
    }

    @Override
    public boolean lendHead(byte[] at, ReadView.HeadVisitor to) {
      return isPacked(bucket)
          ? to.visit(at, load(at).head(txn, walkedPiece))
          : RowCursor.super.lendHead(at, to);
    }

    @Override
    public boolean lendPacked(byte[] at, ReadView.LentVisitor to) {
      return isPacked(bucket)
          ? load(at).lendPacked(txn, walkedPiece, to)
          : RowCursor.super.lendPacked(at, to);
    }

    private PackedRowReader load(byte[] at) {
      ByteBuffer lent = cursor.val();
      packed.load(at, lent);
      walked.read(lent);
      return packed;
    }

    private byte[] room(int bytes) {
      if (valueRoom.length < bytes) {
        valueRoom = new byte[bytes];
      }
      return valueRoom;
    }

    @Override
    public void next() {
      try {
        stand(cursor.next());
      } catch (LmdbException e) {
        throw engine.failure("cannot move a cursor", e);
      }
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
