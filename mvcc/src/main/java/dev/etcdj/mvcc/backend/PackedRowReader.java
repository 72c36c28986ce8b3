package dev.etcdj.mvcc.backend;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;

/// Reads the rows of [Bucket#KEY] in a file of format 3: [#load] takes a row, and the other methods
/// tell of that row. They throw [dev.etcdj.proto.check.StorageException] when it is damaged. One
/// thread at a time.
final class PackedRowReader {
  /// A larger buffer is dropped with its row, because readers are pooled.
  private static final int KEPT_BUFFER_BYTES = 32 << 10;

  private static final byte[] EMPTY = {};

  private final LmdbFile lmdb;
  private final RowChecksum checksum;
  private final Blobs blobs;

  private byte[] key = EMPTY;
  private byte[] row = EMPTY;
  private int length;

  /// Null for a plain row.
  private @Nullable PackedRow header;

  PackedRowReader(LmdbFile lmdb) {
    this.lmdb = lmdb;
    this.checksum = new RowChecksum(lmdb);
    this.blobs = new Blobs(lmdb);
  }

  /// Copies and verifies what LMDB has lent for `rowKey`. Reads no blob.
  ///
  /// @return null when the row is plain
  @Nullable PackedRow load(byte[] rowKey, ByteBuffer lent) {
    key = rowKey;
    if (row.length < lent.remaining()) {
      row = new byte[lent.remaining()];
    }
    length = checksum.copy(Bucket.KEY, key, lent, row);
    try {
      header = PackedRow.isPlain(row, length) ? null : PackedRow.parse(row, length);
    } catch (IllegalArgumentException e) {
      throw damaged(e);
    }
    return header;
  }

  /// Whether the body is a blob that has not been read.
  boolean hasBlob() {
    return header != null && length < header.packedLength();
  }

  int valueLength() {
    return header == null ? length - 1 : header.valueLength();
  }

  /// @param buffers gives an array of at least the length it is asked for
  /// @param read is shown each piece of a blob, in the map
  /// @return that array, which begins with the value
  byte[] value(Txn<ByteBuffer> txn, IntFunction<byte[]> buffers, Consumer<ByteBuffer> read) {
    byte[] value = buffers.apply(valueLength());
    PackedRow separated = header;
    try {
      if (separated == null) {
        System.arraycopy(row, 1, value, 0, length - 1);
      } else if (hasBlob() && !separated.compressed()) {
        blobs.read(txn, key, separated, value, separated.bodyOffset(), read);
        separated.addHead(row, value);
      } else {
        appendBlob(txn, separated, read);
        separated.unpack(row, lmdb.dictionaries(), value);
      }
      return value;
    } catch (IllegalArgumentException e) {
      throw damaged(e);
    } catch (LmdbException e) {
      throw lmdb.failure("cannot read", e);
    }
  }

  /// Reads the blob only if the row has no head, which means that it holds no client's value.
  RowHead head(Txn<ByteBuffer> txn, Consumer<ByteBuffer> read) {
    if (header != null && header.headLength() > 0) {
      return RowHead.of(header, row);
    }
    return RowHead.ofWhole(value(txn, byte[]::new, read), valueLength());
  }

  /// Shows the row with its body, verified and not decompressed.
  boolean lendPacked(Txn<ByteBuffer> txn, Consumer<ByteBuffer> read, ReadView.LentVisitor to) {
    PackedRow separated = header;
    if (separated != null) {
      try {
        appendBlob(txn, separated, read);
        separated.verifyBody(row);
      } catch (IllegalArgumentException e) {
        throw damaged(e);
      } catch (LmdbException e) {
        throw lmdb.failure("cannot read", e);
      }
    }
    return to.visit(key, row, length);
  }

  private void appendBlob(Txn<ByteBuffer> txn, PackedRow separated, Consumer<ByteBuffer> read) {
    if (hasBlob()) {
      if (row.length < separated.packedLength()) {
        row = Arrays.copyOf(row, separated.packedLength());
      }
      blobs.read(txn, key, separated, row, length, read);
      length = separated.packedLength();
    }
  }

  /// Forgets the row.
  void trim() {
    if (row.length > KEPT_BUFFER_BYTES) {
      row = EMPTY;
    }
  }

  private RuntimeException damaged(IllegalArgumentException cause) {
    return lmdb.damaged(Bucket.KEY, key, String.valueOf(cause.getMessage()));
  }
}
