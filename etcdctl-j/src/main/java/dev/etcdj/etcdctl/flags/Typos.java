package dev.etcdj.etcdctl.flags;

import java.util.List;
import java.util.Locale;

/// Suggests names for a mistyped one, by Cobra's rules and in its words.
final class Typos {
  private static final int MAX_EDITS = 2;

  private Typos() {}

  static boolean mayMean(String typed, String name) {
    String lower = typed.toLowerCase(Locale.ROOT);
    return name.startsWith(lower) || isWithin(MAX_EDITS, lower, name);
  }

  /// Returns the lines to append to an error; empty if there are no names.
  static String suggestion(List<String> names) {
    return names.isEmpty() ? "" : "\n\nDid you mean this?\n\t" + String.join("\n\t", names) + "\n";
  }

  /// Whether the Levenshtein distance is at most `edits`.
  private static boolean isWithin(int edits, String a, String b) {
    if (edits < 0 || a.isEmpty() || b.isEmpty()) {
      return a.length() + b.length() <= edits;
    }
    return isWithin(a.charAt(0) == b.charAt(0) ? edits : edits - 1, a.substring(1), b.substring(1))
        || isWithin(edits - 1, a.substring(1), b)
        || isWithin(edits - 1, a, b.substring(1));
  }
}
