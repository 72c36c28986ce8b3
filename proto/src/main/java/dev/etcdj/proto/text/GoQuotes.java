package dev.etcdj.proto.text;

import com.google.protobuf.ByteString;
import java.util.HexFormat;

/// Prints any bytes as a quoted string in Go's notation, which a terminal does not interpret.
public final class GoQuotes {
  /// The characters that have an escape of one letter.
  public static final String ESCAPED = "\u0007\b\f\n\r\t\u000b\\\"";

  /// Their letters, in the same order.
  public static final String ESCAPES = "abfnrtv\\\"";

  private static final HexFormat HEX = HexFormat.of();

  private GoQuotes() {}

  /// Quotes as Go's `%q`: printable characters stand for themselves, bytes that are no UTF-8 as
  /// `\xNN`, other characters by their code point.
  public static String quote(ByteString bytes) {
    StringBuilder out = new StringBuilder(bytes.size() + 2).append('"');
    int at = 0;
    while (at < bytes.size()) {
      byte next = bytes.byteAt(at);
      if (next >= ' ' && next <= '~' && next != '"' && next != '\\') {
        out.append((char) next);
        at++;
        continue;
      }
      int length = sequenceLength(bytes, at);
      if (length == 0) {
        appendByte(out, next);
        at++;
        continue;
      }
      int codePoint =
          length == 1
              ? bytes.byteAt(at)
              : bytes.substring(at, at + length).toStringUtf8().codePointAt(0);
      appendQuoted(out, codePoint);
      at += length;
    }
    return out.append('"').toString();
  }

  private static void appendByte(StringBuilder out, int value) {
    out.append('\\').append('x').append(HEX.toHighHexDigit(value)).append(HEX.toLowHexDigit(value));
  }

  private static void appendQuoted(StringBuilder out, int codePoint) {
    int escape = ESCAPED.indexOf(codePoint);
    if (escape >= 0) {
      out.append('\\').append(ESCAPES.charAt(escape));
    } else if (printable(codePoint)) {
      out.appendCodePoint(codePoint);
    } else if (codePoint < 0x80) {
      appendByte(out, codePoint);
    } else if (codePoint < 0x10000) {
      out.append("\\u").append(HEX.toHexDigits((char) codePoint));
    } else {
      out.append("\\U").append(HEX.toHexDigits(codePoint));
    }
  }

  /// Whether a character stands for itself between quotes.
  public static boolean printable(int codePoint) {
    if (codePoint < 0x80) {
      return codePoint >= 0x20 && codePoint < 0x7f;
    }
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.SPACE_SEPARATOR ->
          false;
      default -> true;
    };
  }

  /// Length of the valid UTF-8 sequence at `at`; 0 when there is none.
  private static int sequenceLength(ByteString bytes, int at) {
    int first = bytes.byteAt(at) & 0xff;
    int length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (length == 0 || first > 0xf4 || at + length > bytes.size()) {
      return 0;
    }
    if (length == 1) {
      return 1;
    }
    boolean continues = (bytes.byteAt(at + 1) & 0xc0) == 0x80;
    return continues && bytes.substring(at, at + length).isValidUtf8() ? length : 0;
  }
}
