package dev.etcdj.mvcc.backend;

import static org.lmdbjava.PutFlags.MDB_APPEND;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/// The database `blobs` of format 3: the bodies of [PackedRow]s that are too large to stay in their
/// row. A start does not read it. One thread at a time.
///
/// ```
/// key:   row key                       → | header | head | checksum of the row |
/// blobs: row key | number 4 big-endian → | piece of the stored body |
/// ```
///
/// A piece takes one page at most. LMDB would put a larger value into contiguous pages, and extend
/// a file that has only scattered free ones (ADR 16).
final class Blobs {
  private static final int PAGE_HEADER_BYTES = 16;
  private static final int MAX_ROW_KEY_BYTES = WriteBatch.MAX_KEY_BYTES - Integer.BYTES;
  private static final PutFlags[] AT_THE_END = {MDB_APPEND};
  private static final PutFlags[] ANYWHERE = {};

  private final LmdbFile lmdb;
  private final int pieceBytes;

  /// Many readers never read a blob.
  private @Nullable ByteBuffer keyRoom;

  /// No key of the database is above this one. Null until a transaction's first write.
  private byte @Nullable [] greatest;

  Blobs(LmdbFile lmdb) {
    this.lmdb = lmdb;
    this.pieceBytes = lmdb.pageBytes() - PAGE_HEADER_BYTES;
  }

  /// Whether the body of this row is to be a blob.
  static boolean takes(byte[] key, PackedRow header) {
    return header.storedLength() > PackedRow.SMALL_BODY_BYTES && key.length <= MAX_ROW_KEY_BYTES;
  }

  /// A write transaction begins.
  void begin() {
    greatest = null;
  }

  /// Stores the body of a whole row.
  void write(Txn<ByteBuffer> txn, byte[] key, PackedRow header, byte[] row) {
    if (greatest == null) {
      try (Cursor<ByteBuffer> cursor = lmdb.blobs().openCursor(txn)) {
        greatest = cursor.last() ? LmdbFile.copy(cursor.key()) : new byte[0];
      }
    }
    for (int piece = 0; piece < pieces(header); piece++) {
      ByteBuffer pieceKey = key(key, piece);
      byte[] copy = LmdbFile.copy(pieceKey);
      // An append leaves full pages behind; an ordinary split would leave them half empty.
      boolean above = Arrays.compareUnsigned(copy, greatest) > 0;
      greatest = above ? copy : greatest;
      int length = length(header, piece);
      lmdb.blobs()
          .reserve(txn, pieceKey, length, above ? AT_THE_END : ANYWHERE)
          .put(row, header.bodyAt() + piece * pieceBytes, length);
    }
  }

  void delete(Txn<ByteBuffer> txn, byte[] key, PackedRow header) {
    for (int piece = 0; piece < pieces(header); piece++) {
      lmdb.blobs().delete(txn, key(key, piece));
    }
  }

  /// Copies the stored body to `offset` in `into`, unverified.
  ///
  /// @param read is shown each piece, in the map
  /// @throws IllegalArgumentException when a piece is missing
  void read(
      Txn<ByteBuffer> txn,
      byte[] key,
      PackedRow header,
      byte[] into,
      int offset,
      Consumer<ByteBuffer> read) {
    for (int piece = 0; piece < pieces(header); piece++) {
      ByteBuffer lent = lmdb.blobs().get(txn, key(key, piece));
      if (lent == null || lent.remaining() != length(header, piece)) {
        throw new IllegalArgumentException("found no whole piece " + piece);
      }
      lent.get(lent.position(), into, offset + piece * pieceBytes, lent.remaining());
      read.accept(lent);
    }
  }

  private int pieces(PackedRow header) {
    return Math.ceilDiv(header.storedLength(), pieceBytes);
  }

  private int length(PackedRow header, int piece) {
    return Math.min(pieceBytes, header.storedLength() - piece * pieceBytes);
  }

  private ByteBuffer key(byte[] row, int piece) {
    if (keyRoom == null) {
      keyRoom = LmdbFile.keyRoom();
    }
    return keyRoom.clear().put(row).putInt(piece).flip();
  }
}
