package dev.etcdj.proto.text;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/// Escapes what clients have chosen, such as keys and user names, so that a terminal does not
/// interpret it. Control, bidirectional and invisible characters are escaped. [ShellWords] does the
/// same for a word of a command.
public final class SafeText {
  private SafeText() {}

  /// Returns a key with Go's escapes, such as `\x1b` and `\\`, but without quotes.
  public static String of(ByteString key) {
    String quoted = GoQuotes.quote(key);
    return quoted.substring(1, quoted.length() - 1).replace("\\\"", "\"");
  }

  /// Returns a text with its unprintable characters escaped. Escapes in it stay as they are.
  public static String of(String text) {
    return escape(text, point -> of(bytes(point)));
  }

  /// The same with JSON's escapes, so that a line of JSON parses to the same values afterwards.
  public static String json(String text) {
    return escape(
        text,
        point ->
            Character.toString(point)
                .chars()
                .mapToObj(unit -> "\\u" + HexFormat.of().toHexDigits((char) unit))
                .collect(Collectors.joining()));
  }

  /// Replaces each unprintable character. A text without one is not copied.
  public static String escape(String text, IntFunction<String> replacement) {
    StringBuilder escaped = null;
    int copied = 0;
    for (int at = 0; at < text.length(); ) {
      int point = text.codePointAt(at);
      int end = at + Character.charCount(point);
      if (!GoQuotes.printable(point)) {
        if (escaped == null) {
          escaped = new StringBuilder();
        }
        escaped.append(text, copied, at).append(replacement.apply(point));
        copied = end;
      }
      at = end;
    }
    return escaped == null ? text : escaped.append(text, copied, text.length()).toString();
  }

  /// Returns a character's UTF-8. The tools keep a byte that is no UTF-8 as U+DC00 plus that byte.
  static ByteString bytes(int point) {
    return point >= 0xdc00 && point <= 0xdcff
        ? ByteString.copyFrom(new byte[] {(byte) point})
        : ByteString.copyFromUtf8(Character.toString(point));
  }

  /// Returns a key range: one key, `PREFIX*`, or `[KEY, END)`.
  public static String range(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return of(key);
    }
    if (end.size() == 1 && end.byteAt(0) == 0) {
      return key.isEmpty() || key.equals(end) ? "*" : "[" + of(key) + ", ...)";
    }
    int last = key.size() - 1;
    boolean isPrefix =
        end.size() == key.size()
            && end.startsWith(key.substring(0, last))
            && end.byteAt(last) == (byte) (key.byteAt(last) + 1);
    return isPrefix ? of(key) + "*" : "[" + of(key) + ", " + of(end) + ")";
  }
}
