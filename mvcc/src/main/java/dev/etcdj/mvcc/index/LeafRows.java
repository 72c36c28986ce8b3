package dev.etcdj.mvcc.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/// The numbers of a leaf: a row for each key, in one array. A column has no bytes at first, and
/// grows when a number needs more. Numbers are little-endian.
final class LeafRows {
  /// The main revision of the key's newest put.
  static final int MOD = 0;

  /// The sub revision of that put.
  static final int SUB = 1;

  /// The main revision that began its generation.
  static final int CREATE = 2;

  /// The puts in the generation; 0 if a compaction has left only the deletion.
  static final int VERSION = 3;

  /// The length of its value.
  static final int LENGTH = 4;

  /// The main revision of the deletion that followed the put; 0 while the key exists.
  static final int DELETED = 5;

  /// The sub revision of that deletion.
  static final int DELETED_SUB = 6;

  static final int COLUMNS = 7;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final int capacity;

  /// Eight bytes longer than the rows, because each access takes a whole `long`.
  private byte[] bytes;

  /// Byte c is the offset of column c in a row, and the last byte is the length of a row.
  private long offsets;

  /// Rows of zeros.
  LeafRows(int capacity) {
    this(capacity, new byte[Long.BYTES], 0);
  }

  private LeafRows(int capacity, byte[] bytes, long offsets) {
    this.capacity = capacity;
    this.bytes = bytes;
    this.offsets = offsets;
  }

  /// A copy of the rows [from, to), which may reach beyond the last.
  LeafRows copy(int from, int to) {
    byte[] part = Arrays.copyOfRange(bytes, from * rowBytes(), to * rowBytes() + Long.BYTES);
    return new LeafRows(to - from, part, offsets);
  }

  int capacity() {
    return capacity;
  }

  long get(int row, int column) {
    return (long) LONG.get(bytes, row * rowBytes() + offset(column)) & mask(column);
  }

  void set(int row, int column, long number) {
    while ((number & ~mask(column)) != 0) {
      widen(column);
    }
    if (mask(column) != 0) {
      int at = row * rowBytes() + offset(column);
      LONG.set(bytes, at, ((long) LONG.get(bytes, at) & ~mask(column)) | number);
    }
  }

  /// Moves the rows [from, to) up by one.
  void shift(int from, int to) {
    int width = rowBytes();
    System.arraycopy(bytes, from * width, bytes, (from + 1) * width, (to - from) * width);
  }

  /// Gives each number of `column` one more byte.
  private void widen(int column) {
    int width = rowBytes();
    int end = offset(column + 1);
    byte[] wider = new byte[capacity * (width + 1) + Long.BYTES];
    for (int row = 0; row < capacity; row++) {
      System.arraycopy(bytes, row * width, wider, row * (width + 1), end);
      System.arraycopy(bytes, row * width + end, wider, row * (width + 1) + end + 1, width - end);
    }
    bytes = wider;
    offsets += 0x0101_0101_0101_0101L << Byte.SIZE * (column + 1);
  }

  private int rowBytes() {
    return offset(COLUMNS);
  }

  private int offset(int column) {
    return (int) (offsets >>> Byte.SIZE * column) & 0xff;
  }

  private long mask(int column) {
    int width = offset(column + 1) - offset(column);
    return width == Long.BYTES ? -1 : (1L << Byte.SIZE * width) - 1;
  }
}
