package dev.etcdj.etcdctl.flags;

import dev.etcdj.etcdctl.text.GoText;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// Prints flags as Go's pflag does in a help text.
public final class FlagHelp {
  private FlagHelp() {}

  /// Returns a line for each flag, in columns and sorted by name.
  public static String of(List<Flag> flags) {
    int width = flags.stream().mapToInt(flag -> head(flag).length()).max().orElse(0);
    String line = "%-" + width + "s   %s%s\n";
    return flags.stream()
        .sorted(Comparator.comparing(Flag::name))
        .map(flag -> line.formatted(head(flag), flag.help(), fallback(flag)))
        .collect(Collectors.joining());
  }

  private static String head(Flag flag) {
    String letter = flag.letter() == 0 ? "      " : "  -" + flag.letter() + ", ";
    String word = flag.kind().word();
    return letter + flag.dashed() + (word.isEmpty() ? "" : " " + word);
  }

  private static String fallback(Flag flag) {
    return switch (flag.kind()) {
      case BOOL -> flag.fallback().equals("true") ? " (default true)" : "";
      case INT, UINT -> flag.fallback().equals("0") ? "" : " (default " + flag.fallback() + ")";
      case STRING, REGEXP ->
          flag.fallback().isEmpty() ? "" : " (default " + GoText.quote(flag.fallback()) + ")";
      case STRINGS -> " (default [" + flag.fallback() + "])";
      case DURATION -> " (default " + flag.fallback() + ")";
    };
  }
}
