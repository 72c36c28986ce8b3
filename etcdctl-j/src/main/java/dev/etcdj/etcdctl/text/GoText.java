package dev.etcdj.etcdctl.text;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.text.GoNumbers;
import dev.etcdj.proto.text.GoQuotes;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Text as etcdctl reads and prints it: quoted strings, numbers and switches in Go's notation,
/// whose exact form scripts depend on.
public final class GoText {

  private GoText() {}

  /// Quotes as Go's `%q`: printable characters stand for themselves, bytes that are no UTF-8 as
  /// `\xNN`, other characters by their code point.
  public static String quote(ByteString bytes) {
    return GoQuotes.quote(bytes);
  }

  /// Quotes a text.
  public static String quote(String text) {
    return quote(RawText.bytes(text));
  }

  /// Quotes a list as `["a" "b"]`.
  public static String quote(List<String> texts) {
    return texts.stream()
        .map(GoText::quote)
        .collect(java.util.stream.Collectors.joining(" ", "[", "]"));
  }

  /// Reads what stands between the quotes of a Go string.
  ///
  /// @throws IllegalArgumentException when it is malformed
  public static ByteString unescape(String body) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(body.length());
    int at = 0;
    while (at < body.length()) {
      int codePoint = body.codePointAt(at);
      if (codePoint != '\\') {
        out.writeBytes(RawText.encode(Character.toString(codePoint)));
        at += Character.charCount(codePoint);
      } else {
        at = unescapeOne(body, at + 1, out);
      }
    }
    return ByteString.copyFrom(out.toByteArray());
  }

  private static int unescapeOne(String body, int at, ByteArrayOutputStream out) {
    if (at == body.length()) {
      throw new IllegalArgumentException("invalid syntax");
    }
    char kind = body.charAt(at);
    int escape = GoQuotes.ESCAPES.indexOf(kind);
    if (escape >= 0) {
      out.write(GoQuotes.ESCAPED.charAt(escape));
      return at + 1;
    }
    if (kind >= '0' && kind <= '7') {
      out.write(digits(body, at, 3, 8) & 0xff);
      return at + 3;
    }
    int width =
        switch (kind) {
          case 'x' -> 2;
          case 'u' -> 4;
          case 'U' -> 8;
          default -> throw new IllegalArgumentException("invalid syntax");
        };
    int value = digits(body, at + 1, width, 16);
    if (kind == 'x') {
      out.write(value);
    } else {
      out.writeBytes(Character.toString(value).getBytes(StandardCharsets.UTF_8));
    }
    return at + 1 + width;
  }

  private static int digits(String body, int at, int width, int radix) {
    if (at + width > body.length()) {
      throw new IllegalArgumentException("invalid syntax");
    }
    return Integer.parseInt(body.substring(at, at + width), radix);
  }

  /// Reads a switch.
  ///
  /// @throws IllegalArgumentException with Go's words
  public static boolean parseBool(String text) {
    try {
      return GoNumbers.parseBool(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(syntax("ParseBool", text), e);
    }
  }

  /// Reads a signed 64-bit number; `radix` 0 takes it from a prefix such as `0x`.
  ///
  /// @throws IllegalArgumentException with Go's words
  public static long parseInt(String text, int radix) {
    BigInteger value = parse("ParseInt", text, radix);
    if (value.bitLength() > 63) {
      throw new IllegalArgumentException(range("ParseInt", text));
    }
    return value.longValue();
  }

  /// Reads an unsigned 64-bit number; radix 0: as its prefix says.
  ///
  /// @throws IllegalArgumentException with Go's words
  public static long parseUnsigned(String text, int radix) {
    if (text.startsWith("-") || text.startsWith("+")) {
      throw new IllegalArgumentException(syntax("ParseUint", text));
    }
    BigInteger value = parse("ParseUint", text, radix);
    if (value.bitLength() > 64) {
      throw new IllegalArgumentException(range("ParseUint", text));
    }
    return value.longValue();
  }

  /// Reads an unsigned number that fits a `long`, in the radix of its prefix.
  ///
  /// @throws IllegalArgumentException with Go's words
  public static long parseNonNegative(String text) {
    long value = parseUnsigned(text, 0);
    if (value < 0) {
      throw new IllegalArgumentException(range("ParseUint", text));
    }
    return value;
  }

  private static BigInteger parse(String function, String text, int radix) {
    try {
      return radix == 0 ? GoNumbers.parse(text) : new BigInteger(text, radix);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(syntax(function, text), e);
    }
  }

  private static String syntax(String function, String text) {
    return "strconv." + function + ": parsing " + quote(text) + ": invalid syntax";
  }

  private static String range(String function, String text) {
    return "strconv." + function + ": parsing " + quote(text) + ": value out of range";
  }
}
