package dev.etcdj.etcdctl;

import static dev.etcdj.etcdctl.CommandTree.TABLE;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.flags.CommandTable;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.FlagHelp;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Help texts, in the form of etcdctl's.
final class Help {
  private static final String MORE =
      "Use \"%s\" for a list of global command-line options (applies to all commands)."
          .formatted(TABLE.path(CommandTree.OPTIONS));

  private Help() {}

  /// Help of one command.
  static void print(CtlCommand command, Console console) {
    String name = command.name();
    console.line(command.description());
    console.line("");
    console.line("Usage:");
    String synopsis = command.synopsis().isEmpty() ? "" : " " + command.synopsis();
    console.line("  " + TABLE.path(name) + synopsis + " [flags]");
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
            : TABLE.groups().getOrDefault(group, ""));
    console.line("");
    console.line("Usage:");
    console.line("  " + TABLE.path(group) + " [command]");
    console.line("");
    console.line("Available Commands:");
    Map<String, String> lines = new TreeMap<>(TABLE.children(group));
    lines.replaceAll(
        (word, text) ->
            group.isEmpty() && TABLE.groups().containsKey(word)
                ? text + ". Use `" + TABLE.path(word) + " --help` to see subcommands"
                : text);
    console.print(CommandTable.list(lines));
    console.line("");
    if (!group.isEmpty()) {
      console.line("Flags:");
      console.print(FlagHelp.of(List.of(Flag.helpFor(group))));
      console.line("");
    }
    console.line(
        "Use \"" + TABLE.path(group) + " [command] --help\" for more information about a command.");
    console.line(MORE);
  }

  /// The flags of all commands.
  static void options(Console console) {
    console.line("The following options can be passed to any command:");
    console.line("");
    console.print(FlagHelp.of(GlobalFlags.ALL));
  }
}
