package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.auth.Permissions;

/// Computes the permission that the apply loop checks before it executes a command (KV-23,
/// AUTH-44). It is checked there because users and roles may change after a command is proposed.
/// For writes of keys, this is the only check. The check must be exactly the same as in etcd.
/// Otherwise etcd members and etcd-j members of one cluster would diverge.
final class CommandPermissions {
  private CommandPermissions() {}

  static Permission of(Command command) {
    return switch (command) {
      case Command.Put put -> Permissions.of(put.op());
      case Command.DeleteRange delete -> Permissions.of(delete.op());
      case Command.Txn txn -> Permissions.of(txn.txn());
      case Command.Range range -> Permissions.of(range.query());
      case Command.LeaseRevoke revoke -> new Permission.WriteLease(revoke.id());
      case Command.Auth auth -> of(auth.request());
      case Command.Compact _,
          Command.LeaseGrant _,
          Command.LeaseCheckpoint _,
          Command.Alarm _,
          Command.MemberAttributes _,
          Command.ClusterVersion _,
          Command.Downgrade _,
          Command.Nothing _,
          Command.Invalid _ ->
          Permission.NOTHING;
    };
  }

  /// Returns the permission that an auth command needs (AUTH-60). Most commands need the role
  /// `root`. A user may also read their own user record and the roles that they hold. A login and
  /// the auth status need no permission.
  private static Permission of(AuthCommand command) {
    return switch (command) {
      case AuthCommand.Status _, AuthCommand.Authenticate _ -> Permission.NOTHING;
      case AuthCommand.UserGet get -> new Permission.RootOrUser(get.name());
      case AuthCommand.RoleGet get -> new Permission.RootOrHolder(get.name());
      case AuthCommand.Enable _,
          AuthCommand.Disable _,
          AuthCommand.UserAdd _,
          AuthCommand.UserDelete _,
          AuthCommand.UserChangePassword _,
          AuthCommand.UserGrantRole _,
          AuthCommand.UserRevokeRole _,
          AuthCommand.UserList _,
          AuthCommand.RoleAdd _,
          AuthCommand.RoleDelete _,
          AuthCommand.RoleList _,
          AuthCommand.RoleGrantPermission _,
          AuthCommand.RoleRevokePermission _ ->
          Permission.ROOT;
    };
  }
}
