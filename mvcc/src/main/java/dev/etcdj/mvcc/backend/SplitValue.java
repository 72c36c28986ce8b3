package dev.etcdj.mvcc.backend;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.IntFunction;

/// A value whose pieces are left where they lie in the map. Readable for as long as the transaction
/// that found them is open.
final class SplitValue implements PinnedValues.Deferred {
  private final long[] addresses;
  private final int pieceBytes;
  private final int length;

  /// @param addresses of pieces of `pieceBytes`, but for the last one
  SplitValue(long[] addresses, int pieceBytes, int length) {
    this.addresses = addresses;
    this.pieceBytes = pieceBytes;
    this.length = length;
  }

  int length() {
    return length;
  }

  @Override
  public byte[] read(IntFunction<byte[]> buffers) {
    byte[] value = buffers.apply(length);
    copyTo(value);
    return value;
  }

  /// To the beginning of `into`.
  void copyTo(byte[] into) {
    for (int piece = 0; piece < addresses.length; piece++) {
      int at = piece * pieceBytes;
      MemorySegment.copy(
          PinnedValues.MEMORY,
          ValueLayout.JAVA_BYTE,
          addresses[piece],
          into,
          at,
          Math.min(pieceBytes, length - at));
    }
  }
}
