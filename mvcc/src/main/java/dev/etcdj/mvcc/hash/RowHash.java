package dev.etcdj.mvcc.hash;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.RowHead;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// Running CRC-32C over stored rows: the bucket's name, then key and value of each (KV-111).
///
/// A value can be added by its own CRC and its length, without being read: the CRC of `a` followed
/// by `b` is `crc(a) · x^(8 · length of b) + crc(b)` modulo the CRC's polynomial.
public final class RowHash {
  /// Castagnoli's polynomial. As in the CRC itself, the highest bit stands for x^0.
  private static final int POLYNOMIAL = 0x82f63b78;

  /// `SHIFTS[i][n]` is x^(8 · n · 256^i).
  private static final int[][] SHIFTS = shifts();

  /// The CRC of all that was added before `tail`.
  private int before;

  private final CRC32C tail = new CRC32C();
  private long tailBytes;

  public RowHash() {
    byte[] name = Bucket.KEY.text().getBytes(StandardCharsets.US_ASCII);
    update(name, name.length);
  }

  /// @param length of the value, at the beginning of its array
  public void add(byte[] key, byte[] value, int length) {
    update(key, key.length);
    update(value, length);
  }

  /// Has the same effect as adding the row's whole value.
  public void add(byte[] key, RowHead head) {
    if (head.length() == head.valueLength()) {
      add(key, head.bytes(), head.length());
      return;
    }
    update(key, key.length);
    before = shift(value(), head.valueLength()) ^ head.valueCrc();
    tail.reset();
    tailBytes = 0;
  }

  /// Unsigned 32 bits.
  public int value() {
    return shift(before, tailBytes) ^ (int) tail.getValue();
  }

  private void update(byte[] bytes, int length) {
    tail.update(bytes, 0, length);
    tailBytes += length;
  }

  private static int shift(int crc, long bytes) {
    int shifted = crc;
    for (int i = 0; i < Long.BYTES && bytes >>> (8 * i) != 0; i++) {
      shifted = multiply(shifted, SHIFTS[i][(int) (bytes >>> (8 * i)) & 0xff]);
    }
    return shifted;
  }

  private static int multiply(int a, int b) {
    int product = 0;
    int term = b;
    for (int rest = a; rest != 0; rest <<= 1) {
      product ^= term & (rest >> 31);
      term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
    }
    return product;
  }

  private static int[][] shifts() {
    int[][] shifts = new int[Long.BYTES][256];
    int step = 1 << (31 - 8);
    for (int[] powers : shifts) {
      int power = 1 << 31;
      for (int n = 0; n < powers.length; n++) {
        powers[n] = power;
        power = multiply(power, step);
      }
      step = power;
    }
    return shifts;
  }
}
