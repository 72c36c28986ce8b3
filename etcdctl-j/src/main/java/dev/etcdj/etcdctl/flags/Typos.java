package dev.etcdj.etcdctl.flags;

import dev.etcdj.proto.text.NearestName;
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
    return name.startsWith(lower) || NearestName.distance(lower, name) <= edits;
  }

  /// Returns the lines to append to an error; empty if there are no names.
  static String suggestion(List<String> names) {
    return names.isEmpty() ? "" : "\n\nDid you mean this?\n\t" + String.join("\n\t", names) + "\n";
  }
}
