package dev.etcdj.mvcc.backend;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// A value of [Bucket#KEY] as format 3 stores it (ADR 26).
///
/// Such a value is an `mvccpb.KeyValue`. Its *body* is the field with the client's value, and its
/// *head* is the rest, a KeyValue itself, which is all that the index needs. A value that has no
/// such field is all body. A small value is not taken apart.
///
/// ```
/// plain:     | 0 | value |
/// separated: | 1: body as it is, 2: body is a zstd frame | dictionary 1 | value length 4 |
///            | CRC of the value 4 | head length 4 | offset of the body in the value 4 |
///            | stored length of the body 4 | CRC of the stored body 4 | head | stored body |
/// ```
///
/// Numbers are little-endian, and checksums are CRC-32C. An instance is the header of a separated
/// row. Methods throw [IllegalArgumentException] for bytes that are no such row.
record PackedRow(
    boolean compressed,
    int dictionary,
    int valueLength,
    int valueCrc,
    int headLength,
    int bodyOffset,
    int storedLength,
    int storedCrc) {

  static final byte PLAIN = 0;
  private static final byte SEPARATED = 1;
  private static final byte COMPRESSED = 2;

  /// Where the head begins.
  static final int HEADER_BYTES = 2 + 6 * Integer.BYTES;

  /// A body up to this size is not compressed, and one that is stored in no more stays in its row.
  /// This bounds what a start reads for each row beside its key.
  static final int SMALL_BODY_BYTES = 320;

  /// The plain row of the first `length` bytes of `value`.
  static byte[] plain(byte[] value, int length) {
    byte[] row = new byte[1 + length];
    System.arraycopy(value, 0, row, 1, length);
    return row;
  }

  static boolean isPlain(byte[] row, int length) {
    return length > 0 && row[0] == PLAIN;
  }

  /// @param length of what `row` holds: at least header and head
  static PackedRow parse(byte[] row, int length) {
    if (length < HEADER_BYTES || (row[0] != SEPARATED && row[0] != COMPRESSED)) {
      throw new IllegalArgumentException("found no header of a packed row");
    }
    ByteBuffer in = ByteBuffer.wrap(row).order(ByteOrder.LITTLE_ENDIAN);
    PackedRow header =
        new PackedRow(
            in.get() == COMPRESSED,
            Byte.toUnsignedInt(in.get()),
            in.getInt(),
            in.getInt(),
            in.getInt(),
            in.getInt(),
            in.getInt(),
            in.getInt());
    if (!header.isConsistent(length)) {
      throw new IllegalArgumentException("found impossible lengths in " + header);
    }
    return header;
  }

  private boolean isConsistent(int rowLength) {
    return bodyOffset >= 0
        && bodyOffset <= headLength
        && headLength <= Math.min(valueLength, rowLength - HEADER_BYTES)
        && storedLength > 0
        && (compressed ? storedLength < bodyLength() : storedLength == bodyLength())
        && (rowLength == bodyAt() || rowLength == packedLength());
  }

  /// To the beginning of `row`.
  void write(byte[] row) {
    ByteBuffer.wrap(row)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(compressed ? COMPRESSED : SEPARATED)
        .put((byte) dictionary)
        .putInt(valueLength)
        .putInt(valueCrc)
        .putInt(headLength)
        .putInt(bodyOffset)
        .putInt(storedLength)
        .putInt(storedCrc);
  }

  PackedRow withDictionary(int number) {
    return new PackedRow(
        compressed, number, valueLength, valueCrc, headLength, bodyOffset, storedLength, storedCrc);
  }

  int bodyLength() {
    return valueLength - headLength;
  }

  /// Where the stored body begins in the row.
  int bodyAt() {
    return HEADER_BYTES + headLength;
  }

  /// The length of the row with its body.
  int packedLength() {
    return bodyAt() + storedLength;
  }

  /// By how much compression has made the body smaller.
  int savedBytes() {
    return bodyLength() - storedLength;
  }

  /// Verifies the stored body of a whole row.
  void verifyBody(byte[] row) {
    require(storedCrc, crc(row, bodyAt(), storedLength), "stored value");
  }

  /// Writes the value of a whole row to the beginning of `value`, and verifies it.
  void unpack(byte[] row, Dictionaries dictionaries, byte[] value) {
    if (compressed) {
      verifyBody(row);
      ZstdLibrary.decompress(
          dictionaries.forReading(dictionary),
          row,
          bodyAt(),
          storedLength,
          value,
          bodyOffset,
          bodyLength());
    } else {
      System.arraycopy(row, bodyAt(), value, bodyOffset, storedLength);
    }
    addHead(row, value);
  }

  /// Completes a value whose body is in place, and verifies it.
  void addHead(byte[] row, byte[] value) {
    System.arraycopy(row, HEADER_BYTES, value, 0, bodyOffset);
    System.arraycopy(
        row, HEADER_BYTES + bodyOffset, value, bodyOffset + bodyLength(), headLength - bodyOffset);
    require(valueCrc, crc(value, 0, valueLength), "value");
  }

  static int crc(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  private static void require(int expected, int found, String what) {
    if (expected != found) {
      throw new IllegalArgumentException(
          "expected checksum %08x, found %08x in its %s".formatted(expected, found, what));
    }
  }
}
