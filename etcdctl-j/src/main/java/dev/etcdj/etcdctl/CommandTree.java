package dev.etcdj.etcdctl;

import dev.etcdj.etcdctl.command.AlarmCommands;
import dev.etcdj.etcdctl.command.AuthenticationCommands;
import dev.etcdj.etcdctl.command.BackupCommands;
import dev.etcdj.etcdctl.command.CheckCommands;
import dev.etcdj.etcdctl.command.CompactionCommand;
import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.DefragCommand;
import dev.etcdj.etcdctl.command.DelCommand;
import dev.etcdj.etcdctl.command.DowngradeCommands;
import dev.etcdj.etcdctl.command.ElectCommand;
import dev.etcdj.etcdctl.command.EndpointCommands;
import dev.etcdj.etcdctl.command.EndpointHealthCommand;
import dev.etcdj.etcdctl.command.GetCommand;
import dev.etcdj.etcdctl.command.LeaseCommands;
import dev.etcdj.etcdctl.command.LockCommand;
import dev.etcdj.etcdctl.command.MakeMirrorCommand;
import dev.etcdj.etcdctl.command.MemberCommands;
import dev.etcdj.etcdctl.command.MoveLeaderCommand;
import dev.etcdj.etcdctl.command.PutCommand;
import dev.etcdj.etcdctl.command.RoleCommands;
import dev.etcdj.etcdctl.command.SnapshotSaveCommand;
import dev.etcdj.etcdctl.command.TopCommand;
import dev.etcdj.etcdctl.command.TxnCommand;
import dev.etcdj.etcdctl.command.UserCommands;
import dev.etcdj.etcdctl.command.VersionCommand;
import dev.etcdj.etcdctl.command.WatchCommand;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.DoctorCommand;
import dev.etcdj.etcdctl.du.DuCommand;
import dev.etcdj.etcdctl.flags.CommandTable;
import dev.etcdj.etcdctl.flags.CommandWords;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.slow.SlowCommand;
import dev.etcdj.etcdctl.ui.UiCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Every command, and how a command line names one. Commands are made when they are called.
final class CommandTree {
  /// Commands that etcdctl does not have. They are called by their whole names only, so that the
  /// abbreviations of etcdctl's commands stay unambiguous.
  static final Set<String> OWN = Set.of("doctor", "du", "slow", "top", "ui");

  /// By name, in the order of help texts.
  private static final SequencedMap<String, Supplier<CtlCommand>> ALL = new LinkedHashMap<>();

  static {
    ALL.put("alarm disarm", AlarmCommands::disarm);
    ALL.put("alarm list", AlarmCommands::list);
    ALL.put("auth disable", AuthenticationCommands::disable);
    ALL.put("auth enable", AuthenticationCommands::enable);
    ALL.put("auth status", AuthenticationCommands::status);
    ALL.put("backup claim", BackupCommands::claim);
    ALL.put("backup snapshot", BackupCommands::snapshot);
    ALL.put("backup status", BackupCommands::status);
    ALL.put("compaction", CompactionCommand::command);
    ALL.put("check datascale", CheckCommands::datascale);
    ALL.put("check perf", CheckCommands::perf);
    ALL.put("completion", CompletionCommand::command);
    ALL.put("defrag", DefragCommand::command);
    ALL.put("del", DelCommand::command);
    ALL.put("doctor", DoctorCommand::command);
    ALL.put("downgrade cancel", DowngradeCommands::cancel);
    ALL.put("downgrade enable", DowngradeCommands::enable);
    ALL.put("downgrade validate", DowngradeCommands::validate);
    ALL.put("du", DuCommand::command);
    ALL.put("elect", ElectCommand::command);
    ALL.put("endpoint hashkv", EndpointCommands::hashKv);
    ALL.put("endpoint health", EndpointHealthCommand::command);
    ALL.put("endpoint status", EndpointCommands::status);
    ALL.put("get", GetCommand::command);
    ALL.put("lease grant", LeaseCommands::grant);
    ALL.put("lease keep-alive", LeaseCommands::keepAlive);
    ALL.put("lease list", LeaseCommands::list);
    ALL.put("lease revoke", LeaseCommands::revoke);
    ALL.put("lease timetolive", LeaseCommands::timeToLive);
    ALL.put("lock", LockCommand::command);
    ALL.put("make-mirror", MakeMirrorCommand::command);
    ALL.put("member add", MemberCommands::add);
    ALL.put("member list", MemberCommands::list);
    ALL.put("member promote", MemberCommands::promote);
    ALL.put("member remove", MemberCommands::remove);
    ALL.put("member update", MemberCommands::update);
    ALL.put("move-leader", MoveLeaderCommand::command);
    ALL.put("put", PutCommand::command);
    ALL.put("role add", RoleCommands::add);
    ALL.put("role delete", RoleCommands::delete);
    ALL.put("role get", RoleCommands::get);
    ALL.put("role grant-permission", RoleCommands::grantPermission);
    ALL.put("role list", RoleCommands::list);
    ALL.put("role revoke-permission", RoleCommands::revokePermission);
    ALL.put("slow", SlowCommand::command);
    ALL.put("snapshot save", SnapshotSaveCommand::command);
    ALL.put("top", TopCommand::command);
    ALL.put("txn", TxnCommand::command);
    ALL.put("ui", UiCommand::command);
    ALL.put("user add", UserCommands::add);
    ALL.put("user delete", UserCommands::delete);
    ALL.put("user get", UserCommands::get);
    ALL.put("user grant-role", UserCommands::grantRole);
    ALL.put("user list", UserCommands::list);
    ALL.put("user passwd", UserCommands::passwd);
    ALL.put("user revoke-role", UserCommands::revokeRole);
    ALL.put("version", VersionCommand::command);
    ALL.put("watch", WatchCommand::command);
  }

  /// Not a command: lists the flags of all of them.
  static final String OPTIONS = "options";

  private static final String HELP = "help";

  /// A group of commands, such as `lease`, with what its help says.
  private static final Map<String, String> GROUPS =
      Map.ofEntries(
          Map.entry("alarm", "Alarm related commands"),
          Map.entry("auth", "Enable or disable authentication"),
          Map.entry("backup", "Continuous backup related commands"),
          Map.entry("check", "commands for checking properties of the etcd cluster"),
          Map.entry("downgrade", "Downgrade related commands"),
          Map.entry("endpoint", "Endpoint related commands"),
          Map.entry("lease", "Lease related commands"),
          Map.entry("member", "Membership related commands"),
          Map.entry("role", "Role related commands"),
          Map.entry("snapshot", "Manages etcd node snapshots"),
          Map.entry("user", "User related commands"));

  static final CommandTable<CtlCommand> TABLE =
      new CommandTable<>("etcdctl", GlobalFlags.ALL, GROUPS, ALL);

  static final CommandWords WORDS =
      new CommandWords(
          Stream.concat(ALL.keySet().stream(), Stream.of(HELP, OPTIONS)).toList(),
          OWN,
          Stream.concat(GlobalFlags.ALL.stream(), Stream.of(Flag.helpFor(""))).toList(),
          CommandTree::ownFlags,
          MovedCommands::offlineTool);

  private CommandTree() {}

  /// What a command line calls.
  ///
  /// @param words the full name: of a command, of a group, or empty when none was given
  /// @param command null for a group or no name
  /// @param rest the arguments without the name
  record Call(String words, @Nullable CtlCommand command, List<String> rest) {}

  /// Finds the command in `args`.
  ///
  /// @throws Failure when there is no such command
  static Call find(List<String> args) {
    List<String> rest = new ArrayList<>(args);
    String name = WORDS.take(rest);
    if (name.equals(HELP)) {
      rest.addFirst("--help");
      return find(rest);
    }
    int at = name.isEmpty() || GROUPS.containsKey(name) ? WORDS.nextWord(name, rest) : -1;
    MovedCommands.refuse(at < 0 ? name : (name + " " + rest.get(at)).strip(), rest);
    if (at >= 0) {
      throw new Failure(
          Failure.ERROR,
          "%s\nRun '%s --help' for usage."
              .formatted(WORDS.unknown(TABLE.program(), name, rest.get(at)), TABLE.path(name)));
    }
    return new Call(name, TABLE.command(name), rest);
  }

  /// The flags of a command or group, without the common ones.
  private static List<Flag> ownFlags(String name) {
    if (name.equals("endpoint")) {
      return List.of(Flag.bool("cluster", ""));
    }
    return TABLE.ownFlags(name);
  }
}
