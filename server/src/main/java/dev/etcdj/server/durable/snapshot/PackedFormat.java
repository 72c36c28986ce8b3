package dev.etcdj.server.durable.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/// Writes a snapshot in the format that etcd-j members use among themselves: the rows as they are
/// stored, still compressed, in one pass. [PackedContents] reads it.
///
/// ```
/// snapshot │ "etcdjpk1" │ records │
/// record   │ u8 kind │ u32 keyBytes │ u32 valueBytes │ key │ value │ u32 CRC-32C of all that │
/// ```
///
/// | kind       | key               | value                                                  |
/// |------------|-------------------|--------------------------------------------------------|
/// | BUCKET     | its name          | none. Its rows follow; the bucket `key` comes last     |
/// | ROW        | as in bbolt       | as in bbolt, but packed in the bucket `key`            |
/// | DICTIONARY | u32 place, from 0 | a zstd dictionary that replaces all from that place on |
/// | END        | none              | none                                                   |
final class PackedFormat {
  static final byte[] MAGIC = "etcdjpk1".getBytes(US_ASCII);
  static final int HEAD_BYTES = 1 + 2 * Integer.BYTES;

  static final byte BUCKET = 1;
  static final byte ROW = 2;
  static final byte DICTIONARY = 3;
  static final byte END = 4;

  private static final byte[] NONE = {};

  private final DataOutputStream out;
  private final ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
  private List<byte[]> sentDictionaries = List.of();

  private PackedFormat(OutputStream out) {
    this.out = new DataOutputStream(out);
  }

  /// Writes all that `view` shows, in many small writes.
  static void write(ReadView view, OutputStream out) throws IOException {
    try {
      out.write(MAGIC);
      new PackedFormat(out).writeBuckets(view);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void writeBuckets(ReadView view) {
    for (Bucket bucket : Bucket.values()) {
      if (bucket != Bucket.KEY) {
        writeRecord(BUCKET, bucket.text().getBytes(US_ASCII), NONE, 0);
        StoreSnapshot.forEachRow(
            view, bucket, (key, value) -> writeRecord(ROW, key, value, value.length));
      }
    }
    writeRecord(BUCKET, Bucket.KEY.text().getBytes(US_ASCII), NONE, 0);
    view.scanPacked(
        NONE,
        null,
        (key, packed, length) -> {
          writeDictionaries(view.dictionaries());
          writeRecord(ROW, key, packed, length);
          return true;
        });
    writeRecord(END, NONE, NONE, 0);
  }

  /// The comparison is cheap, because the dictionaries of one store file are always the same
  /// arrays.
  private void writeDictionaries(List<byte[]> needed) {
    int place = 0;
    while (place < Math.min(needed.size(), sentDictionaries.size())
        && Arrays.equals(needed.get(place), sentDictionaries.get(place))) {
      place++;
    }
    for (; place < needed.size(); place++) {
      byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(place).array();
      writeRecord(DICTIONARY, key, needed.get(place), needed.get(place).length);
    }
    sentDictionaries = needed;
  }

  private void writeRecord(byte kind, byte[] key, byte[] value, int length) {
    head.clear().put(kind).putInt(key.length).putInt(length);
    try {
      out.write(head.array());
      out.write(key);
      out.write(value, 0, length);
      out.writeInt(checksum(head.array(), key, value, length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static int checksum(byte[] head, byte[] key, byte[] value, int length) {
    CRC32C crc = new CRC32C();
    crc.update(head);
    crc.update(key);
    crc.update(value, 0, length);
    return (int) crc.getValue();
  }
}
