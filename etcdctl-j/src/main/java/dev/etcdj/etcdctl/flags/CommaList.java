package dev.etcdj.etcdctl.flags;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Splits the value of a list flag, which pflag reads as one record of CSV.
final class CommaList {
  private static final Pattern ITEM = Pattern.compile("\"((?:[^\"]|\"\")*+)(\")?|[^\",]*");

  private CommaList() {}

  /// Returns the items that are not blank, without quotes and surrounding spaces.
  ///
  /// @throws IllegalArgumentException in Go's words, if a quote is misplaced
  static List<String> parse(String text) {
    List<String> items = new ArrayList<>();
    Matcher item = ITEM.matcher(text);
    for (int at = 0; at < text.length() && item.find(at); at = item.end() + 1) {
      String quoted = item.group(1);
      boolean ends = item.end() == text.length() || text.charAt(item.end()) == ',';
      if (quoted == null && !ends) {
        throw error(item.end() + 1, "bare \" in non-quoted-field");
      }
      if (quoted != null && (item.group(2) == null || !ends)) {
        throw error(item.end() + (ends ? 1 : 0), "extraneous or missing \" in quoted-field");
      }
      items.add((quoted == null ? item.group() : quoted.replace("\"\"", "\"")).strip());
    }
    items.removeIf(String::isEmpty);
    return List.copyOf(items);
  }

  private static IllegalArgumentException error(int column, String what) {
    return new IllegalArgumentException("parse error on line 1, column " + column + ": " + what);
  }
}
