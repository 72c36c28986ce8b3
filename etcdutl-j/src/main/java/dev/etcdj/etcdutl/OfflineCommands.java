package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.CommandSet;
import dev.etcdj.etcdctl.flags.CommandTable;
import dev.etcdj.etcdctl.flags.CommandWords;
import dev.etcdj.etcdctl.flags.CompletionScripts;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.command.backup.BackupReadCommands;
import dev.etcdj.etcdutl.command.backup.BackupRestoreCommand;
import dev.etcdj.etcdutl.command.member.RepairCommands;
import dev.etcdj.etcdutl.command.member.SwapCheckCommand;
import dev.etcdj.etcdutl.command.store.OfflineDuCommand;
import dev.etcdj.etcdutl.command.store.SnapshotRestoreCommand;
import dev.etcdj.etcdutl.command.store.StoreCommands;
import dev.etcdj.etcdutl.command.undo.UndoCommand;
import dev.etcdj.server.config.Version;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// All commands, and the three that describe the program: `help`, `completion` and `version`.
final class OfflineCommands {
  /// The commands are in the order of the help texts.
  static final CommandTable<OfflineCommand> TABLE =
      table(
          OfflineCommand.of(
                  "completion",
                  "[bash|zsh|fish|powershell]",
                  "Generate completion script",
                  (line, context) ->
                      context.out.print(OfflineCommands.TABLE.completion(line.only())))
              .checking(line -> CompletionScripts.requireShell("etcdutl", line.only())),
          StoreCommands.DEFRAG,
          StoreCommands.HASH_KV,
          OfflineCommand.of(
                  "help",
                  "[command] [flags]",
                  "Help about any command",
                  (line, context) ->
                      context.out.print(UsageText.of(OfflineCommands.TABLE, topic(line))))
              .checking(OfflineCommands::topic),
          StoreCommands.MIGRATE,
          SnapshotRestoreCommand.COMMAND,
          StoreCommands.STATUS,
          OfflineCommand.of(
              "version", "[flags]", "Prints the version of etcdutl", OfflineCommands::version),
          RepairCommands.REFETCH,
          RepairCommands.RECOVER_QUORUM,
          RepairCommands.SET_ASIDE,
          RepairCommands.UNFENCE,
          SwapCheckCommand.COMMAND,
          OfflineDuCommand.COMMAND,
          BackupReadCommands.LIST,
          BackupRestoreCommand.COMMAND,
          BackupReadCommands.VERIFY,
          UndoCommand.COMMAND);

  /// A command's own flags may stand in front of its name, as in `--data-dir d defrag`.
  static final CommandWords WORDS =
      new CommandWords(
          TABLE.names(),
          Set.of(),
          Stream.concat(Stream.of(Flag.helpFor("")), CommandContext.FLAGS.stream()).toList(),
          TABLE::ownFlags,
          OfflineCommands::client);

  private OfflineCommands() {}

  private static CommandTable<OfflineCommand> table(OfflineCommand... commands) {
    SequencedMap<String, Supplier<OfflineCommand>> byName = new LinkedHashMap<>();
    for (OfflineCommand command : commands) {
      byName.put(command.name(), () -> command);
    }
    Map<String, String> groups =
        Map.of(
            "snapshot", "Manages etcd node snapshots",
            "backup", "Lists, verifies and restores a continuous backup");
    return new CommandTable<>("etcdutl", CommandContext.FLAGS, groups, byName);
  }

  private static CommandSet client() {
    String program = TABLE.program().equals("etcdutl") ? "etcdctl" : "etcdctl-j";
    return new CommandSet(program, Etcdctl.commands());
  }

  /// Returns the command or group whose help `line` asks for.
  private static String topic(Arguments line) {
    String topic = WORDS.take(new ArrayList<>(line.positional()));
    if (topic.isEmpty() && line.size() > 0) {
      throw new Failure(Failure.ERROR, WORDS.unknown(TABLE.program(), "", line.at(0)));
    }
    return topic;
  }

  private static void version(Arguments line, CommandContext context) {
    context.out.print("etcdutl version: " + Version.ETCD + "\n");
    context.out.print("API version: " + Version.ETCD.replaceFirst("\\.[0-9]+$", "") + "\n");
  }
}
