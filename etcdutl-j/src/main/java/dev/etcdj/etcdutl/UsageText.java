package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.flags.CommandTable;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.FlagHelp;
import dev.etcdj.etcdutl.command.OfflineCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Prints the usage of a command in etcdutl's layout.
final class UsageText {
  /// The commands that etcdutl lacks.
  private static final List<String> ADDITIONAL =
      List.of("refetch", "recover-quorum", "set-aside", "unfence", "check", "du", "backup", "undo");

  private UsageText() {}

  /// @param name of a command or group; empty for the program
  static String of(CommandTable<OfflineCommand> table, String name) {
    OfflineCommand command = table.command(name);
    String path = table.path(name);
    Map<String, String> commands = table.children(name);
    Map<String, String> additional = new LinkedHashMap<>(commands);
    additional.keySet().retainAll(ADDITIONAL);
    commands.keySet().removeAll(ADDITIONAL);
    List<Flag> flags = new ArrayList<>(name.isEmpty() ? table.globalFlags() : table.ownFlags(name));
    flags.add(Flag.helpFor(path));
    return "Usage:\n  %s %s\n".formatted(path, command == null ? "[command]" : command.synopsis())
        + section("Available Commands", CommandTable.list(commands))
        + section("Additional Commands", CommandTable.list(additional))
        + section("Flags", FlagHelp.of(flags))
        + section("Global Flags", name.isEmpty() ? "" : FlagHelp.of(table.globalFlags()))
        + (command == null
            ? "\nUse \"" + path + " [command] --help\" for more information about a command.\n"
            : "");
  }

  private static String section(String title, String lines) {
    return lines.isEmpty() ? "" : "\n" + title + ":\n" + lines;
  }
}
