package dev.etcdj.mvcc.backend;

import java.nio.ByteBuffer;
import org.lmdbjava.Txn;

/// The part of a commit that only format 3 has: it packs the rows of [Bucket#KEY], and writes their
/// [Blobs], new dictionaries and the count of saved bytes in the same transaction. Owned by the
/// committer.
final class PackedRowWriter {
  private final LmdbFile lmdb;
  private final RowPacker packer;
  private final PackedRowReader existing;
  private final Blobs blobs;
  private final ByteBuffer keyRoom = LmdbFile.keyRoom();

  /// How the open transaction changes the bytes that compression saves.
  private long savedBytes;

  PackedRowWriter(LmdbFile lmdb) {
    this.lmdb = lmdb;
    this.packer = new RowPacker(lmdb.dictionaries(), lmdb.compresses());
    this.existing = new PackedRowReader(lmdb);
    this.blobs = new Blobs(lmdb);
  }

  void begin() {
    savedBytes = 0;
    blobs.begin();
  }

  /// Packs a value and writes its blob. If the key has a row, [#forget] comes first.
  ///
  /// @return how many bytes of [#row] the caller has to store under `key`
  int pack(Txn<ByteBuffer> txn, byte[] key, byte[] value) {
    PackedRow header = packer.pack(value);
    if (header == null) {
      return packer.length();
    }
    savedBytes += header.savedBytes();
    if (!Blobs.takes(key, header)) {
      return packer.length();
    }
    blobs.write(txn, key, header, packer.row());
    return header.bodyAt();
  }

  byte[] row() {
    return packer.row();
  }

  /// Deletes the blob of a row that the caller replaces or deletes, if there is one.
  void forget(Txn<ByteBuffer> txn, byte[] key) {
    LmdbFile.fill(keyRoom, key);
    ByteBuffer lent = lmdb.dbi(Bucket.KEY).get(txn, keyRoom);
    PackedRow header = lent == null ? null : existing.load(key, lent);
    if (header != null) {
      savedBytes -= header.savedBytes();
      if (existing.hasBlob()) {
        blobs.delete(txn, key, header);
      }
    }
  }

  /// Called last before the commit.
  void finish(Txn<ByteBuffer> txn) {
    DictionaryRows.writeNew(lmdb, txn);
    if (savedBytes != 0) {
      lmdb.addSavedBytes(txn, savedBytes);
    }
  }

  void close() {
    packer.close();
  }

  /// Any thread.
  void offer(byte[] value, CompressedRow compressed) {
    packer.offer(value, compressed);
  }
}
