package dev.etcdj.etcdctl;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.FlagHelp;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.proto.host.ProgramName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Help texts, in the form of etcdctl's.
final class Help {
  private static final String MORE =
      "Use \"%s\" for a list of global command-line options (applies to all commands)."
          .formatted(path(CommandTree.OPTIONS));

  /// Names of commands have at least so many places.
  private static final int MIN_WIDTH = 11;

  private Help() {}

  static String program() {
    return ProgramName.or("etcdctl");
  }

  /// Returns what the user types to call a command or group.
  static String path(String words) {
    return (program() + " " + words).strip();
  }

  /// Help of one command.
  static void print(CtlCommand command, Console console) {
    String name = command.name();
    console.line(command.description());
    console.line("");
    console.line("Usage:");
    String synopsis = command.synopsis().isEmpty() ? "" : " " + command.synopsis();
    console.line("  " + path(name) + synopsis + " [flags]");
    console.line("");
    console.line("Flags:");
    List<Flag> flags = new ArrayList<>(command.flags());
    flags.add(Flag.helpFor(name));
    console.print(FlagHelp.of(flags));
    console.line(MORE);
  }

  /// Help of a group of commands, or of the program.
  static void print(CommandTree.Call call, Console console) {
    String group = call.words();
    console.line(
        group.isEmpty()
            ? "A simple command line client for etcd3."
            : CommandTree.groups().getOrDefault(group, ""));
    console.line("");
    console.line("Usage:");
    console.line("  " + path(group) + " [command]");
    console.line("");
    console.line("Available Commands:");
    Map<String, String> lines = lines(group);
    int width = lines.keySet().stream().mapToInt(String::length).max().orElse(0);
    int column = Math.max(width, MIN_WIDTH) + 1;
    lines.forEach(
        (name, text) -> console.line("  " + name + " ".repeat(column - name.length()) + text));
    console.line("");
    if (!group.isEmpty()) {
      console.line("Flags:");
      console.print(FlagHelp.of(List.of(Flag.helpFor(group))));
      console.line("");
    }
    console.line(
        "Use \"" + path(group) + " [command] --help\" for more information about a command.");
    console.line(MORE);
  }

  /// The flags of all commands.
  static void options(Console console) {
    console.line("The following options can be passed to any command:");
    console.line("");
    console.print(FlagHelp.of(GlobalFlags.ALL));
  }

  private static Map<String, String> lines(String group) {
    Map<String, String> lines = new TreeMap<>();
    for (String name : CommandTree.names()) {
      if (group.isEmpty()) {
        String first = name.split(" ", 2)[0];
        lines.put(
            first,
            CommandTree.groups().containsKey(first)
                ? CommandTree.groups().get(first)
                    + ". Use `"
                    + path(first)
                    + " --help` to see subcommands"
                : CommandTree.summary(name));
      } else if (name.startsWith(group + " ")) {
        lines.put(name.substring(group.length() + 1), CommandTree.summary(name));
      }
    }
    return lines;
  }
}
