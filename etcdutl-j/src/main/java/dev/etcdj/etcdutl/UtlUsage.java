package dev.etcdj.etcdutl;

import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Prints picocli's model of a command in etcdutl's layout, which picocli's own help cannot
/// produce.
final class UtlUsage {
  /// The commands that etcdutl lacks.
  private static final List<String> ADDITIONAL =
      List.of("refetch", "recover-quorum", "set-aside", "check", "du", "backup", "undo");

  private UtlUsage() {}

  static String of(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    String name = spec.qualifiedName();
    boolean group = !spec.subcommands().isEmpty();
    String synopsis = group ? "[command]" : spec.usageMessage().customSynopsis()[0];
    Predicate<CommandLine> additional = child -> ADDITIONAL.contains(child.getCommandName());
    Predicate<OptionSpec> global = option -> option.inherited() && !option.usageHelp();
    return "Usage:\n  %s %s\n".formatted(name, synopsis)
        + section("Available Commands", commands(spec, additional.negate()))
        + section("Additional Commands", commands(spec, additional))
        + section("Flags", flags(spec, global.negate()))
        + section("Global Flags", flags(spec, global))
        + (group
            ? "\nUse \"" + name + " [command] --help\" for more information about a command.\n"
            : "");
  }

  static String description(CommandLine command) {
    return command.getCommandSpec().usageMessage().description()[0];
  }

  static String description(OptionSpec option) {
    return option.usageHelp() ? "help for " + option.command().name() : option.description()[0];
  }

  private static String section(String title, String lines) {
    return lines.isEmpty() ? "" : "\n" + title + ":\n" + lines;
  }

  private static String commands(CommandSpec group, Predicate<CommandLine> shown) {
    return group.subcommands().values().stream()
        .filter(shown)
        .map(child -> "  %-11s %s\n".formatted(child.getCommandName(), description(child)))
        .collect(Collectors.joining());
  }

  private static String flags(CommandSpec command, Predicate<OptionSpec> shown) {
    List<OptionSpec> options =
        command.options().stream()
            .filter(shown)
            .sorted(Comparator.comparing(OptionSpec::longestName))
            .toList();
    int width = options.stream().mapToInt(option -> names(option).length()).max().orElse(0);
    String line = "  %-" + width + "s   %s%s\n";
    return options.stream()
        .map(option -> line.formatted(names(option), description(option), defaultValue(option)))
        .collect(Collectors.joining());
  }

  private static String names(OptionSpec option) {
    return (option.names().length == 1 ? "    " : "")
        + String.join(", ", option.names())
        + (option.typeInfo().isBoolean() ? "" : " " + option.paramLabel());
  }

  private static String defaultValue(OptionSpec option) {
    String quote = option.type() == String.class ? "\"" : "";
    return option.defaultValue() == null
        ? ""
        : " (default " + quote + option.defaultValue() + quote + ")";
  }
}
