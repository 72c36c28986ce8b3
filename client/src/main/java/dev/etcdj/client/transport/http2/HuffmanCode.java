package dev.etcdj.client.transport.http2;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/// The Huffman code of header strings (RFC 7541 appendix B). It is canonical: a symbol's code
/// follows from the lengths of all.
final class HuffmanCode {
  /// Bits of the code of each byte, `0` to `9`, then `a` for 10 and on.
  private static final String LENGTHS =
      "dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6ca"
          + "d67777777777777777777777878djde6f56565666577666567655677777fbeds"
          + "kmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn"
          + "qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq";

  private static final int MOST_BITS = 30;

  /// The symbols by length and value, as the codes ascend.
  private static final byte[] SYMBOLS = new byte[256];

  /// Per length: the first code, and the place of its symbol.
  private static final int[] FIRST_CODE = new int[MOST_BITS + 2];

  private static final int[] FIRST_SYMBOL = new int[MOST_BITS + 2];

  static {
    int code = 0;
    int place = 0;
    for (int bits = 1; bits <= MOST_BITS; bits++) {
      FIRST_CODE[bits] = code;
      FIRST_SYMBOL[bits] = place;
      for (int symbol = 0; symbol < SYMBOLS.length; symbol++) {
        if (Character.digit(LENGTHS.charAt(symbol), Character.MAX_RADIX) == bits) {
          SYMBOLS[place++] = (byte) symbol;
          code++;
        }
      }
      code <<= 1;
    }
    FIRST_SYMBOL[MOST_BITS + 1] = place;
  }

  private HuffmanCode() {}

  /// @throws IOException when a code is none
  static byte[] decode(byte[] from, int start, int end) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream(2 * (end - start));
    int code = 0;
    int bits = 0;
    for (int at = 8 * start; at < 8 * end; at++) {
      code = code << 1 | from[at >> 3] >> (7 - (at & 7)) & 1;
      bits++;
      int place = code - FIRST_CODE[bits] + FIRST_SYMBOL[bits];
      if (place < FIRST_SYMBOL[bits + 1]) {
        text.write(SYMBOLS[place]);
        code = 0;
        bits = 0;
      } else if (bits == MOST_BITS) {
        throw new IOException("a header string has an invalid Huffman code");
      }
    }
    // What is left is padding: the first bits of the longest code, all ones.
    if (bits > 7 || code != (1 << bits) - 1) {
      throw new IOException("a header string is truncated: " + Arrays.toString(from));
    }
    return text.toByteArray();
  }
}
