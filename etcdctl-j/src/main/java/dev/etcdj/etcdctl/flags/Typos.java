package dev.etcdj.etcdctl.flags;

import java.util.List;
import java.util.Locale;

/// Finds the names that a mistyped one may stand for, and suggests them in Cobra's words.
final class Typos {
  private static final int MAX_EDITS = 2;

  /// Any two short names are within two edits of each other.
  private static final int LETTERS_PER_EDIT = 3;

  private Typos() {}

  /// Whether `typed` is the beginning of `name`, or `name` with a typo.
  static boolean mayMean(String typed, String name) {
    String lower = typed.toLowerCase(Locale.ROOT);
    int edits = Math.min(MAX_EDITS, Math.max(lower.length(), name.length()) / LETTERS_PER_EDIT);
    return name.startsWith(lower) || isWithin(edits, lower, name);
  }

  /// Returns the lines to append to an error; empty if there are no names.
  static String suggestion(List<String> names) {
    return names.isEmpty() ? "" : "\n\nDid you mean this?\n\t" + String.join("\n\t", names) + "\n";
  }

  /// An edit adds, removes or replaces a letter, or swaps two neighbours.
  private static boolean isWithin(int edits, String a, String b) {
    if (edits < 0 || a.isEmpty() || b.isEmpty()) {
      return a.length() + b.length() <= edits;
    }
    boolean swapped = a.startsWith(b.substring(0, 1), 1) && b.startsWith(a.substring(0, 1), 1);
    return isWithin(a.charAt(0) == b.charAt(0) ? edits : edits - 1, a.substring(1), b.substring(1))
        || isWithin(edits - 1, a.substring(1), b)
        || isWithin(edits - 1, a, b.substring(1))
        || (swapped && isWithin(edits - 1, a.substring(2), b.substring(2)));
  }
}
