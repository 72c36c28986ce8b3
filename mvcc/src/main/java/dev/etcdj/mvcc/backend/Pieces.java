package dev.etcdj.mvcc.backend;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Txn;

/// Reads and deletes the values of [Bucket#KEY] that a file of format 2.1 holds in pieces of one
/// page. Nothing writes them; format 3 has [Blobs].
///
/// ```
/// key:    row key            → | length 4 | CRC of the value 4 | inverted CRC of key and both 4 |
/// pieces: row key | number 4 → | as much as an unsplit value of one page; zeros behind the end |
/// ```
///
/// The inverted checksum tells the head from a value of 8 bytes. Numbers in the head are
/// little-endian, those in keys big-endian. One thread at a time.
final class Pieces {
  /// What the row of a split value takes.
  private static final int HEAD_BYTES = 3 * Integer.BYTES;

  private static final int PAGE_HEADER_BYTES = 16;
  private static final int LONGEST_KEY_BYTES = WriteBatch.MAX_KEY_BYTES - Integer.BYTES;

  private final LmdbFile lmdb;
  private final int pieceBytes;
  private final CRC32C crc = new CRC32C();

  /// Most readers never meet a split value.
  private @Nullable ByteBuffer keyRoom;

  Pieces(LmdbFile lmdb) {
    this.lmdb = lmdb;
    this.pieceBytes = lmdb.pageBytes() - PAGE_HEADER_BYTES - lmdb.checksumBytes();
  }

  private int seal(byte[] key, ByteBuffer head) {
    crc.reset();
    crc.update(key);
    crc.update(head.slice(0, HEAD_BYTES - Integer.BYTES));
    return ~(int) crc.getValue();
  }

  /// Deletes the pieces of a row, if it has any.
  void delete(Txn<ByteBuffer> txn, byte[] key) {
    int piece = 0;
    while (key.length <= LONGEST_KEY_BYTES && lmdb.pieces().delete(txn, key(key, piece))) {
      piece++;
    }
  }

  /// Finds the pieces of a row and verifies them.
  ///
  /// @param row what LMDB has lent for `key`
  /// @param read is shown each piece, in the map
  /// @return null when the row holds its value itself
  /// @throws dev.etcdj.proto.check.StorageException when a piece is missing or damaged
  @Nullable SplitValue find(
      Txn<ByteBuffer> txn, Bucket bucket, byte[] key, ByteBuffer row, Consumer<ByteBuffer> read) {
    if (row.remaining() != HEAD_BYTES
        || bucket != Bucket.KEY
        || lmdb.format() != StoreFormat.V2_1) {
      return null;
    }
    ByteBuffer head = row.slice().order(ByteOrder.LITTLE_ENDIAN);
    int length = head.getInt();
    int expected = head.getInt();
    if (head.getInt() != seal(key, head)) {
      return null;
    }
    long[] addresses = new long[Math.ceilDiv(length, pieceBytes)];
    crc.reset();
    for (int piece = 0; piece < addresses.length; piece++) {
      ByteBuffer lent = lmdb.pieces().get(txn, key(key, piece));
      if (lent == null || lent.remaining() != pieceBytes) {
        throw lmdb.damaged(bucket, key, "found no whole piece " + piece);
      }
      addresses[piece] = MemorySegment.ofBuffer(lent).address();
      crc.update(lent.slice(0, Math.min(pieceBytes, length - piece * pieceBytes)));
      read.accept(lent);
    }
    int found = (int) crc.getValue();
    if (found != expected) {
      throw lmdb.damaged(
          bucket,
          key,
          "expected checksum %08x, found %08x in its pieces".formatted(expected, found));
    }
    return new SplitValue(addresses, pieceBytes, length);
  }

  private ByteBuffer key(byte[] row, int piece) {
    if (keyRoom == null) {
      keyRoom = LmdbFile.keyRoom();
    }
    return keyRoom.clear().put(row).putInt(piece).flip();
  }
}
