package dev.etcdj.server.backup.archive;

import dev.etcdj.core.statemachine.state.AuthCommand;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The requests to change users and roles that follow a state in its timeline. The log also has
/// those that the cluster refused.
///
/// @param commands as `etcdctl` names them, each once; names are not escaped
/// @param isComplete false if there are more, or a log object could not be read
public record LaterAuthChanges(List<String> commands, boolean isComplete) {
  public static final String ENABLE = "auth enable";

  private static final int MAX_COMMANDS = 100;

  public static LaterAuthChanges after(Backup backup, BackupPoint point, BackupProgress progress)
      throws IOException {
    List<SnapshotManifest> snapshots =
        backup.readableSnapshots().stream()
            .filter(one -> one.point().timeline() == point.timeline())
            .toList();
    Set<String> commands = new LinkedHashSet<>();
    boolean isComplete = true;
    long reached = point.index();
    for (int at = 0; at < snapshots.size(); at++) {
      boolean hasCloserOne =
          at + 1 < snapshots.size() && snapshots.get(at + 1).point().index() <= reached;
      if (hasCloserOne) {
        continue;
      }
      isComplete &= snapshots.get(at).point().index() <= reached;
      try (LogWalk walk = new LogWalk(backup, snapshots.get(at))) {
        for (List<BackupEntry> entries = walk.next(); entries != null; entries = walk.next()) {
          for (BackupEntry entry : entries) {
            isComplete &= entry.index() <= reached || add(commands, describe(entry.entry()));
          }
          progress.at(BackupProgress.Step.REPLAY, walk.end().revision(), 0);
        }
        isComplete &= walk.obstacle() == null;
        reached = Math.max(reached, walk.end().index());
        if (snapshots.getLast().point().index() < reached) {
          break;
        }
      }
    }
    return new LaterAuthChanges(List.copyOf(commands), isComplete);
  }

  /// @return false if there was no room
  private static boolean add(Set<String> commands, String command) {
    if (!command.isEmpty() && (commands.size() < MAX_COMMANDS || command.equals(ENABLE))) {
      commands.add(command);
    }
    return command.isEmpty() || commands.contains(command);
  }

  /// Returns an empty text for any other entry.
  private static String describe(Entry entry) throws IOException {
    if (entry.type() != EntryType.NORMAL
        || entry.data().isEmpty()
        || !(EntryDecoder.command(entry.data().unsafeArray()) instanceof Command.Auth auth)) {
      return "";
    }
    return switch (auth.request()) {
      case AuthCommand.Enable _ -> ENABLE;
      case AuthCommand.Disable _ -> "auth disable";
      case AuthCommand.UserAdd add -> "user add " + add.name();
      case AuthCommand.UserDelete delete -> "user delete " + delete.name();
      case AuthCommand.UserChangePassword change -> "user passwd " + change.name();
      case AuthCommand.UserGrantRole grant ->
          "user grant-role " + grant.user() + " " + grant.role();
      case AuthCommand.UserRevokeRole revoke ->
          "user revoke-role " + revoke.user() + " " + revoke.role();
      case AuthCommand.RoleAdd add -> "role add " + add.name();
      case AuthCommand.RoleDelete delete -> "role delete " + delete.name();
      case AuthCommand.RoleGrantPermission grant -> "role grant-permission " + grant.role();
      case AuthCommand.RoleRevokePermission revoke ->
          "role revoke-permission " + revoke.role() + " " + revoke.key().toStringUtf8();
      case AuthCommand.Status _,
          AuthCommand.Authenticate _,
          AuthCommand.UserGet _,
          AuthCommand.UserList _,
          AuthCommand.RoleGet _,
          AuthCommand.RoleList _ ->
          "";
    };
  }
}
