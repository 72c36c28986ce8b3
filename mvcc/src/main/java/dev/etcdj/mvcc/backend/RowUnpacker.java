package dev.etcdj.mvcc.backend;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Turns the rows of another store's [ReadView#scanPacked] back into values. Any thread.
public final class RowUnpacker implements AutoCloseable {
  private final Dictionaries dictionaries = new Dictionaries();

  /// @param dictionaries the [ReadView#dictionaries] of the view that the rows come from
  public RowUnpacker(List<byte[]> dictionaries) {
    dictionaries.forEach(this.dictionaries::add);
  }

  /// The value of the row in the first `length` bytes of `packed`. Small values have no checksum in
  /// this form, so whoever transports rows has to protect them.
  ///
  /// @throws IllegalArgumentException when the row or its dictionary is damaged
  public byte[] unpack(byte[] packed, int length) {
    return unpack(packed, length, dictionaries);
  }

  /// Returns null unless `packed`, which [#unpack] has verified, is compressed.
  public @Nullable CompressedRow compressed(byte[] packed, int length) {
    if (PackedRow.isPlain(packed, length)) {
      return null;
    }
    PackedRow header = PackedRow.parse(packed, length);
    int number = header.dictionary();
    return header.compressed()
        ? new CompressedRow(
            Arrays.copyOf(packed, length),
            header,
            number == Dictionaries.NONE ? null : dictionaries.bytes(number))
        : null;
  }

  static byte[] unpack(byte[] packed, int length, Dictionaries dictionaries) {
    if (PackedRow.isPlain(packed, length)) {
      return Arrays.copyOfRange(packed, 1, length);
    }
    PackedRow header = PackedRow.parse(packed, length);
    if (length != header.packedLength()) {
      throw new IllegalArgumentException("found no body in a packed row");
    }
    byte[] value = new byte[header.valueLength()];
    header.unpack(packed, dictionaries, value);
    return value;
  }

  @Override
  public void close() {
    dictionaries.close();
  }
}
