package dev.etcdj.mvcc.backend;

import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Turns values into [PackedRow]s. Owned by the committer, so that the apply loop never compresses.
final class RowPacker {
  /// The tag of `mvccpb.KeyValue.value`.
  private static final int VALUE_TAG = 0x2a;

  /// A body is stored compressed if that saves this part of it.
  private static final int MIN_SAVED_PART = 8;

  private final Dictionaries dictionaries;

  /// Null when compression is off.
  private final @Nullable DictionaryTrainer trainer;

  /// By the identity of values that wait in a memtable, which bounds them.
  @SuppressWarnings("ArrayAsKeyOfSetOrMap")
  private final Map<byte[], CompressedRow> offered = new ConcurrentHashMap<>();

  private byte[] row = {};
  private int length;
  private int bodyOffset;
  private int bodyLength;

  RowPacker(Dictionaries dictionaries, boolean compresses) {
    this.dictionaries = dictionaries;
    this.trainer = compresses ? new DictionaryTrainer(dictionaries) : null;
  }

  /// The last row that was packed, in its first [#length] bytes.
  byte[] row() {
    return row;
  }

  int length() {
    return length;
  }

  /// Packs `value` into [#row]. May add a dictionary, which later rows use.
  ///
  /// @return null when the row is plain
  @Nullable PackedRow pack(byte[] value) {
    int capacity = PackedRow.HEADER_BYTES + ZstdLibrary.bound(value.length);
    if (row.length < capacity) {
      row = new byte[capacity];
    }
    PackedRow reused = offered.isEmpty() ? null : reuse(offered.remove(value));
    if (reused != null) {
      return reused;
    }
    findBody(value);
    if (bodyLength <= PackedRow.SMALL_BODY_BYTES) {
      row[0] = PackedRow.PLAIN;
      System.arraycopy(value, 0, row, 1, value.length);
      length = 1 + value.length;
      return null;
    }
    int headLength = value.length - bodyLength;
    int bodyAt = PackedRow.HEADER_BYTES + headLength;
    System.arraycopy(value, 0, row, PackedRow.HEADER_BYTES, bodyOffset);
    System.arraycopy(
        value,
        bodyOffset + bodyLength,
        row,
        PackedRow.HEADER_BYTES + bodyOffset,
        headLength - bodyOffset);
    int dictionary = dictionaries.count();
    int storedLength = storeBody(value, bodyAt);
    boolean compressed = storedLength < bodyLength;
    PackedRow header =
        new PackedRow(
            compressed,
            compressed ? dictionary : Dictionaries.NONE,
            value.length,
            PackedRow.crc(value, 0, value.length),
            headLength,
            bodyOffset,
            storedLength,
            PackedRow.crc(row, bodyAt, storedLength));
    header.write(row);
    length = header.packedLength();
    return header;
  }

  /// See [Backend#offerCompressed]. Any thread.
  void offer(byte[] value, CompressedRow compressed) {
    offered.put(value, compressed);
  }

  private @Nullable PackedRow reuse(@Nullable CompressedRow theirs) {
    if (theirs == null || trainer == null) {
      return null;
    }
    int number = theirs.dictionary == null ? Dictionaries.NONE : trainer.adopt(theirs.dictionary);
    if (number < 0) {
      return null;
    }
    length = theirs.row.length;
    System.arraycopy(theirs.row, 0, row, 0, length);
    PackedRow header = theirs.header.withDictionary(number);
    header.write(row);
    return header;
  }

  /// @return the bytes that the body takes in the row
  private int storeBody(byte[] value, int at) {
    if (trainer != null) {
      int bytes = ZstdLibrary.compress(trainer.current(), value, bodyOffset, bodyLength, row, at);
      if (bytes <= bodyLength - bodyLength / MIN_SAVED_PART) {
        trainer.offer(value, bodyOffset, bodyLength);
        return bytes;
      }
    }
    System.arraycopy(value, bodyOffset, row, at, bodyLength);
    return bodyLength;
  }

  private void findBody(byte[] value) {
    bodyOffset = 0;
    bodyLength = value.length;
    if (value.length <= PackedRow.SMALL_BODY_BYTES) {
      return;
    }
    CodedInputStream fields = CodedInputStream.newInstance(value);
    try {
      int at = 0;
      for (int tag = fields.readTag(); tag != 0 && fields.skipField(tag); tag = fields.readTag()) {
        if (tag == VALUE_TAG) {
          bodyOffset = at;
          bodyLength = fields.getTotalBytesRead() - at;
          return;
        }
        at = fields.getTotalBytesRead();
      }
    } catch (IOException noKeyValue) {
      // The backend stores any bytes. These are all body.
    }
  }

  /// Frees the native memory.
  void close() {
    if (trainer != null) {
      trainer.close();
    }
  }
}
