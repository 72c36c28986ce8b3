package dev.etcdj.mvcc.backend;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/// Keeps [Dictionaries] in the database `dictionaries` of format 3.
///
/// ```
/// number 1 → | zstd dictionary | checksum of the row |
/// ```
final class DictionaryRows {
  static final String DATABASE = "dictionaries";

  private DictionaryRows() {}

  /// @throws dev.etcdj.proto.check.StorageException when one is missing or damaged
  static void load(LmdbFile lmdb, Txn<ByteBuffer> txn) {
    RowChecksum checksum = new RowChecksum(lmdb);
    long count = lmdb.dictionaryRows().stat(txn).entries;
    for (int number = 1; number <= count; number++) {
      byte[] key = {(byte) number};
      ByteBuffer lent = lmdb.dictionaryRows().get(txn, LmdbFile.direct(key));
      if (lent == null || !checksum.matches(key, lent)) {
        throw lmdb.damaged(
            "dictionary " + HexFormat.of().formatHex(key),
            lent == null ? "is missing" : "does not match its checksum");
      }
      byte[] dictionary = new byte[lent.remaining() - lmdb.checksumBytes()];
      lent.get(lent.position(), dictionary);
      lmdb.dictionaries().add(dictionary);
    }
  }

  /// Writes those that the file does not have, also those of a commit that found no room.
  static void writeNew(LmdbFile lmdb, Txn<ByteBuffer> txn) {
    Dictionaries all = lmdb.dictionaries();
    int stored = all.count() == 0 ? 0 : (int) lmdb.dictionaryRows().stat(txn).entries;
    for (int number = stored + 1; number <= all.count(); number++) {
      RowChecksum checksum = new RowChecksum(lmdb);
      byte[] key = {(byte) number};
      byte[] dictionary = all.bytes(number);
      int bytes = checksum.stored(dictionary.length);
      ByteBuffer room =
          lmdb.dictionaryRows().reserve(txn, LmdbFile.direct(key), bytes, new PutFlags[0]);
      checksum.write(key, dictionary, dictionary.length, room);
    }
  }
}
