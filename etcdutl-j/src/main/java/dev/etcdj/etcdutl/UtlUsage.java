package dev.etcdj.etcdutl;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// How a command is called, laid out as etcdutl does it.
final class UtlUsage {
  private static final int NAME_COLUMNS = 11;

  private UtlUsage() {}

  /// @param all every command, from which those of a group are taken
  /// @param additional the commands that etcdutl does not have; the root's usage lists them apart
  static String of(
      UtlCommand command, List<UtlCommand> all, List<UtlCommand> additional, List<UtlFlag> global) {
    String called = ("etcdutl " + command.name()).strip();
    List<UtlCommand> children =
        all.stream()
            .filter(child -> !child.name().isEmpty() && child.parent().equals(command.name()))
            .toList();
    List<String> lines = new ArrayList<>();
    lines.add("Usage:");
    lines.add("  " + (children.isEmpty() ? line(called, command) : called + " [command]"));
    if (!children.isEmpty()) {
      list("Available Commands:", children, lines);
    }
    if (command.name().isEmpty()) {
      list("Additional Commands:", additional, lines);
    }
    lines.add("");
    lines.add("Flags:");
    List<UtlFlag> own = new ArrayList<>(command.flags());
    own.add(UtlFlag.help(command.name().isEmpty() ? "etcdutl" : command.word()));
    if (command.name().isEmpty()) {
      own.addAll(global);
      lines.addAll(lines(own));
    } else {
      lines.addAll(lines(own));
      lines.add("");
      lines.add("Global Flags:");
      lines.addAll(lines(global));
    }
    if (!children.isEmpty()) {
      lines.add("");
      lines.add("Use \"" + called + " [command] --help\" for more information about a command.");
    }
    return String.join("\n", lines) + "\n";
  }

  private static void list(String title, List<UtlCommand> commands, List<String> lines) {
    lines.add("");
    lines.add(title);
    for (UtlCommand command : commands) {
      lines.add("  " + pad(command.word(), NAME_COLUMNS) + " " + command.help());
    }
  }

  private static String line(String called, UtlCommand command) {
    String synopsis = command.synopsis().isEmpty() ? "" : " " + command.synopsis();
    // A list of words to choose from says it all.
    return called + synopsis + (command.synopsis().startsWith("[") ? "" : " [flags]");
  }

  private static List<String> lines(List<UtlFlag> flags) {
    List<UtlFlag> sorted = new ArrayList<>(flags);
    sorted.sort(Comparator.comparing(UtlFlag::name));
    int width = sorted.stream().mapToInt(flag -> head(flag).length()).max().orElse(0);
    return sorted.stream()
        .map(flag -> pad(head(flag), width) + "   " + flag.help() + fallback(flag))
        .toList();
  }

  private static String head(UtlFlag flag) {
    String letter = flag.letter() == 0 ? "      " : "  -" + flag.letter() + ", ";
    String word = flag.kind().word();
    return letter + "--" + flag.name() + (word.isEmpty() ? "" : " " + word);
  }

  private static String fallback(UtlFlag flag) {
    if (flag.fallback().isEmpty() || flag.fallback().matches("0|false")) {
      return "";
    }
    String quote = flag.kind() == UtlFlag.Kind.STRING ? "\"" : "";
    return " (default " + quote + flag.fallback() + quote + ")";
  }

  private static String pad(String text, int width) {
    return text + " ".repeat(Math.max(0, width - text.length()));
  }
}
