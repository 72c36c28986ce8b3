package dev.etcdj.mvcc.backend;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// The checksum that stands behind each value in LMDB, which has none itself: CRC-32C of key and
/// value, 4 bytes, little-endian. One thread at a time.
final class RowChecksum {
  private final LmdbFile lmdb;
  private final CRC32C crc = new CRC32C();

  RowChecksum(LmdbFile lmdb) {
    this.lmdb = lmdb;
  }

  /// Bytes that a value of `length` takes in LMDB.
  int stored(int length) {
    return length + lmdb.checksumBytes();
  }

  /// Fills the room that LMDB has for the first `length` bytes of `value`.
  void write(byte[] key, byte[] value, int length, ByteBuffer room) {
    room.put(value, 0, length);
    if (lmdb.checksumBytes() > 0) {
      crc.reset();
      crc.update(key);
      crc.update(value, 0, length);
      room.order(ByteOrder.LITTLE_ENDIAN).putInt((int) crc.getValue());
    }
  }

  /// The value out of what LMDB has lent.
  byte[] copy(Bucket bucket, byte[] key, ByteBuffer lent) {
    byte[] value = new byte[length(bucket, key, lent)];
    var _ = copy(bucket, key, lent, value);
    return value;
  }

  /// The same to the beginning of `into`.
  ///
  /// @return its length
  int copy(Bucket bucket, byte[] key, ByteBuffer lent, byte[] into) {
    int length = length(bucket, key, lent);
    lent.get(lent.position(), into, 0, length);
    if (lmdb.checksumBytes() > 0) {
      crc.reset();
      crc.update(key);
      crc.update(into, 0, length);
      check(bucket, key, lent, length);
    }
    return length;
  }

  /// The same, left where it is.
  ByteBuffer inPlace(Bucket bucket, byte[] key, ByteBuffer lent) {
    ByteBuffer value = lent.slice(lent.position(), length(bucket, key, lent));
    if (lmdb.checksumBytes() > 0) {
      crc.reset();
      crc.update(key);
      crc.update(value.duplicate());
      check(bucket, key, lent, value.remaining());
    }
    return value;
  }

  /// Whether what LMDB has lent ends with its checksum.
  boolean matches(byte[] key, ByteBuffer lent) {
    int length = lent.remaining() - Integer.BYTES;
    if (length < 0) {
      return false;
    }
    crc.reset();
    crc.update(key);
    crc.update(lent.slice(lent.position(), length));
    return lent.order(ByteOrder.LITTLE_ENDIAN).getInt(lent.position() + length)
        == (int) crc.getValue();
  }

  private int length(Bucket bucket, byte[] key, ByteBuffer lent) {
    int length = lent.remaining() - lmdb.checksumBytes();
    if (length < 0) {
      throw lmdb.damaged(bucket, key, "found no checksum");
    }
    return length;
  }

  private void check(Bucket bucket, byte[] key, ByteBuffer lent, int length) {
    int stored = lent.order(ByteOrder.LITTLE_ENDIAN).getInt(lent.position() + length);
    int found = (int) crc.getValue();
    if (stored != found) {
      throw lmdb.damaged(
          bucket, key, "expected checksum %08x, found %08x".formatted(stored, found));
    }
  }
}
