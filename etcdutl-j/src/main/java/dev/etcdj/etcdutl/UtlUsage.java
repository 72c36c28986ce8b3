package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.flags.FlagHelp;
import dev.etcdj.proto.host.ProgramName;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Prints the usage of a command in etcdutl's layout.
final class UtlUsage {
  /// The commands that etcdutl lacks.
  private static final List<String> ADDITIONAL =
      List.of("refetch", "recover-quorum", "set-aside", "unfence", "check", "du", "backup", "undo");

  private UtlUsage() {}

  static String program() {
    return ProgramName.or("etcdutl");
  }

  /// Returns what the user types to call a command or group.
  static String path(UtlSpec spec) {
    return (program() + " " + spec.name()).strip();
  }

  static String of(UtlSpec spec) {
    String name = path(spec);
    boolean group = spec.factory() == null;
    Predicate<UtlSpec> additional = child -> ADDITIONAL.contains(child.name());
    return "Usage:\n  %s %s\n".formatted(name, spec.synopsis())
        + section("Available Commands", commands(spec, additional.negate()))
        + section("Additional Commands", commands(spec, additional))
        + section("Flags", FlagHelp.of(spec.flags()))
        + section("Global Flags", spec.name().isEmpty() ? "" : FlagHelp.of(UtlRoot.FLAGS))
        + (group
            ? "\nUse \"" + name + " [command] --help\" for more information about a command.\n"
            : "");
  }

  private static String section(String title, String lines) {
    return lines.isEmpty() ? "" : "\n" + title + ":\n" + lines;
  }

  private static String commands(UtlSpec group, Predicate<UtlSpec> shown) {
    return UtlCommandTree.children(group)
        .filter(shown)
        .map(child -> "  %-11s %s\n".formatted(child.lastWord(), child.description()))
        .collect(Collectors.joining());
  }
}
