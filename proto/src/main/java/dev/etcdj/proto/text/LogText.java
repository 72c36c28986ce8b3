package dev.etcdj.proto.text;

import java.util.HexFormat;

/// Keeps what clients have chosen, such as keys and user names, from controlling the terminal that
/// shows a log.
public final class LogText {
  private LogText() {}

  /// Replaces each control, bidirectional or invisible character with its JSON escape. A line of
  /// JSON parses to the same values afterwards.
  public static String escape(String text) {
    StringBuilder escaped = null;
    int copied = 0;
    for (int at = 0; at < text.length(); ) {
      int codePoint = text.codePointAt(at);
      int end = at + Character.charCount(codePoint);
      if (!GoQuotes.printable(codePoint)) {
        if (escaped == null) {
          escaped = new StringBuilder();
        }
        escaped.append(text, copied, at);
        for (int unit = at; unit < end; unit++) {
          escaped.append("\\u").append(HexFormat.of().toHexDigits(text.charAt(unit)));
        }
        copied = end;
      }
      at = end;
    }
    return escaped == null ? text : escaped.append(text, copied, text.length()).toString();
  }
}
