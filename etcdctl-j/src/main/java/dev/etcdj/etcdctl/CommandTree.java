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
import dev.etcdj.etcdctl.command.EndpointHashKvCommand;
import dev.etcdj.etcdctl.command.EndpointHealthCommand;
import dev.etcdj.etcdctl.command.EndpointStatusCommand;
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
import dev.etcdj.etcdctl.flags.CommandWords;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.slow.SlowCommand;
import dev.etcdj.etcdctl.ui.UiCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
  private static final Map<String, Supplier<CtlCommand>> ALL = new LinkedHashMap<>();

  static {
    ALL.put("alarm disarm", AlarmCommands::disarm);
    ALL.put("alarm list", AlarmCommands::list);
    ALL.put("auth disable", AuthenticationCommands::disable);
    ALL.put("auth enable", AuthenticationCommands::enable);
    ALL.put("auth status", AuthenticationCommands::status);
    ALL.put("backup claim", BackupCommands::claim);
    ALL.put("backup snapshot", BackupCommands::snapshot);
    ALL.put("backup status", BackupCommands::status);
    ALL.put("compaction", CompactionCommand::new);
    ALL.put("check datascale", CheckCommands::datascale);
    ALL.put("check perf", CheckCommands::perf);
    ALL.put("completion", CompletionCommand::new);
    ALL.put("defrag", DefragCommand::new);
    ALL.put("del", DelCommand::new);
    ALL.put("doctor", DoctorCommand::new);
    ALL.put("downgrade cancel", DowngradeCommands::cancel);
    ALL.put("downgrade enable", DowngradeCommands::enable);
    ALL.put("downgrade validate", DowngradeCommands::validate);
    ALL.put("du", DuCommand::new);
    ALL.put("elect", ElectCommand::new);
    ALL.put("endpoint hashkv", EndpointHashKvCommand::new);
    ALL.put("endpoint health", EndpointHealthCommand::new);
    ALL.put("endpoint status", EndpointStatusCommand::new);
    ALL.put("get", GetCommand::new);
    ALL.put("lease grant", LeaseCommands::grant);
    ALL.put("lease keep-alive", LeaseCommands::keepAlive);
    ALL.put("lease list", LeaseCommands::list);
    ALL.put("lease revoke", LeaseCommands::revoke);
    ALL.put("lease timetolive", LeaseCommands::timeToLive);
    ALL.put("lock", LockCommand::new);
    ALL.put("make-mirror", MakeMirrorCommand::new);
    ALL.put("member add", MemberCommands::add);
    ALL.put("member list", MemberCommands::list);
    ALL.put("member promote", MemberCommands::promote);
    ALL.put("member remove", MemberCommands::remove);
    ALL.put("member update", MemberCommands::update);
    ALL.put("move-leader", MoveLeaderCommand::new);
    ALL.put("put", PutCommand::new);
    ALL.put("role add", RoleCommands::add);
    ALL.put("role delete", RoleCommands::delete);
    ALL.put("role get", RoleCommands::get);
    ALL.put("role grant-permission", RoleCommands::grantPermission);
    ALL.put("role list", RoleCommands::list);
    ALL.put("role revoke-permission", RoleCommands::revokePermission);
    ALL.put("slow", SlowCommand::new);
    ALL.put("snapshot save", SnapshotSaveCommand::new);
    ALL.put("top", TopCommand::new);
    ALL.put("txn", TxnCommand::new);
    ALL.put("ui", UiCommand::new);
    ALL.put("user add", UserCommands::add);
    ALL.put("user delete", UserCommands::delete);
    ALL.put("user get", UserCommands::get);
    ALL.put("user grant-role", UserCommands::grantRole);
    ALL.put("user list", UserCommands::list);
    ALL.put("user passwd", UserCommands::passwd);
    ALL.put("user revoke-role", UserCommands::revokeRole);
    ALL.put("version", VersionCommand::new);
    ALL.put("watch", WatchCommand::new);
  }

  /// Not a command: lists the flags of all of them.
  static final String OPTIONS = "options";

  private static final String HELP = "help";

  /// The flags that every command and group takes.
  static final List<Flag> COMMON_FLAGS =
      Stream.concat(GlobalFlags.ALL.stream(), Stream.of(Flag.helpFor(""))).toList();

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

  private CommandTree() {}

  /// What a command line calls.
  ///
  /// @param words the full name: of a command, of a group, or empty when none was given
  /// @param command null for a group or no name
  /// @param rest the arguments without the name
  record Call(String words, @Nullable CtlCommand command, List<String> rest) {}

  /// Names of all commands, in order.
  static List<String> names() {
    return List.copyOf(ALL.keySet());
  }

  /// What the help of a group says, by group.
  static Map<String, String> groups() {
    return GROUPS;
  }

  /// The first line of a command's description.
  static String summary(String name) {
    return command(name).description().lines().findFirst().orElse("");
  }

  /// The command with this full name.
  static CtlCommand command(String name) {
    Supplier<CtlCommand> made = ALL.get(name);
    if (made == null) {
      throw new IllegalArgumentException(name);
    }
    return made.get();
  }

  /// Finds the command in `args`.
  ///
  /// @throws Failure when there is no such command
  static Call find(List<String> args) {
    List<String> rest = new ArrayList<>(args);
    List<String> names = new ArrayList<>(ALL.keySet());
    names.addAll(List.of(HELP, OPTIONS));
    CommandWords words =
        new CommandWords(
            names, OWN, COMMON_FLAGS, CommandTree::ownFlags, MovedCommands::offlineTool);
    String name = words.take(rest);
    if (name.equals(HELP)) {
      rest.addFirst("--help");
      return find(rest);
    }
    int at = name.isEmpty() || GROUPS.containsKey(name) ? words.nextWord(name, rest) : -1;
    MovedCommands.refuse(at < 0 ? name : (name + " " + rest.get(at)).strip(), rest);
    if (at >= 0) {
      throw new Failure(
          Failure.ERROR,
          "%s\nRun '%s --help' for usage."
              .formatted(words.unknown(Help.program(), name, rest.get(at)), Help.path(name)));
    }
    return new Call(name, ALL.containsKey(name) ? command(name) : null, rest);
  }

  /// The flags of a command or group, without the common ones.
  static List<Flag> ownFlags(String name) {
    if (name.equals("endpoint")) {
      return List.of(Flag.bool("cluster", ""));
    }
    return ALL.containsKey(name) ? command(name).flags() : List.of();
  }
}
