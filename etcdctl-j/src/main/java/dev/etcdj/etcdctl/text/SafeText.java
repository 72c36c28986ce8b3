package dev.etcdj.etcdctl.text;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.text.GoQuotes;

/// Escapes what clients have chosen, such as keys and user names, so that a terminal does not
/// interpret it.
public final class SafeText {
  private SafeText() {}

  /// Returns a key with Go's escapes, such as `\x1b` and `\\`, but without quotes.
  public static String of(ByteString key) {
    return unquoted(GoText.quote(key)).replace("\\\"", "\"");
  }

  /// Returns a text with its unprintable characters escaped. Escapes in it stay as they are.
  public static String of(String text) {
    StringBuilder safe = new StringBuilder(text.length());
    text.codePoints()
        .forEach(
            point -> {
              if (GoQuotes.printable(point)) {
                safe.appendCodePoint(point);
              } else {
                safe.append(unquoted(GoText.quote(Character.toString(point))));
              }
            });
    return safe.toString();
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

  /// Returns a key as one word of a Bash command, for commands that the user may paste.
  public static String shellWord(ByteString key) {
    String escaped = of(key);
    return escaped.matches("[\\w/.:@][\\w/.:@=-]*")
        ? escaped
        : "$'" + escaped.replace("'", "\\'") + "'";
  }

  /// The same for a text.
  public static String shellWord(String text) {
    return shellWord(RawText.bytes(text));
  }

  private static String unquoted(String quoted) {
    return quoted.substring(1, quoted.length() - 1);
  }
}
