package dev.etcdj.mvcc.backend;

/// What [ReadView#scanHeads] shows of a row of [Bucket#KEY]. Valid until the visitor returns.
///
/// @param bytes begins with `length` bytes: the row's KeyValue, possibly without its value field
/// @param valueLength the length of the whole KeyValue
/// @param valueCrc the CRC-32C of the whole KeyValue
public record RowHead(byte[] bytes, int length, int valueLength, int valueCrc) {
  /// The head of a row that was read whole.
  static RowHead ofWhole(byte[] value, int length) {
    return new RowHead(value, length, length, PackedRow.crc(value, 0, length));
  }

  /// The head of a separated row that has one.
  static RowHead of(PackedRow header, byte[] row) {
    byte[] head = new byte[header.headLength()];
    System.arraycopy(row, PackedRow.HEADER_BYTES, head, 0, head.length);
    return new RowHead(head, head.length, header.valueLength(), header.valueCrc());
  }
}
