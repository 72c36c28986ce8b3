package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.User;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Logs changes to users and roles. The messages and fields are the same as in etcd, because
/// operators' audit tools search for them. Passwords, hashes and tokens are never logged.
final class AuthLog {
  private static final Logger LOG = LoggerFactory.getLogger(AuthLog.class);

  private AuthLog() {}

  /// Logs a command that has succeeded. Logins and commands that only read are not logged.
  static void applied(AuthCommand command, AuthState before, AuthState after) {
    switch (command) {
      case AuthCommand.Enable _ ->
          LOG.info(
              before.enabled()
                  ? "authentication is already enabled; ignored auth enable request"
                  : "enabled authentication");
      case AuthCommand.Disable _ -> {
        if (before.enabled()) {
          LOG.info("disabled authentication");
        }
      }
      case AuthCommand.UserAdd add ->
          LOG.atInfo().addKeyValue("user-name", add.name()).log("added a user");
      case AuthCommand.UserDelete delete ->
          withUser(LOG.atInfo(), before, delete.name()).log("deleted a user");
      case AuthCommand.UserChangePassword change ->
          withUser(LOG.atInfo(), after, change.name()).log("changed a password of a user");
      case AuthCommand.UserGrantRole grant -> grantedRole(grant, before, after);
      case AuthCommand.UserRevokeRole revoke ->
          LOG.atInfo()
              .addKeyValue("user-name", revoke.user())
              .addKeyValue("old-user-roles", roles(before, revoke.user()))
              .addKeyValue("new-user-roles", roles(after, revoke.user()))
              .addKeyValue("revoked-role-name", revoke.role())
              .log("revoked a role from a user");
      case AuthCommand.RoleAdd add ->
          LOG.atInfo().addKeyValue("role-name", add.name()).log("created a role");
      case AuthCommand.RoleDelete delete ->
          LOG.atInfo().addKeyValue("role-name", delete.name()).log("deleted a role");
      case AuthCommand.RoleGrantPermission grant -> grantedPermission(grant);
      case AuthCommand.RoleRevokePermission revoke ->
          LOG.atInfo()
              .addKeyValue("role-name", revoke.role())
              .addKeyValue("key", revoke.key().toStringUtf8())
              .addKeyValue("range-end", revoke.rangeEnd().toStringUtf8())
              .log("revoked a permission on range");
      case AuthCommand.Status _,
          AuthCommand.Authenticate _,
          AuthCommand.UserGet _,
          AuthCommand.UserList _,
          AuthCommand.RoleGet _,
          AuthCommand.RoleList _ -> {}
    }
  }

  private static void grantedRole(
      AuthCommand.UserGrantRole grant, AuthState before, AuthState after) {
    if (roles(before, grant.user()).contains(grant.role())) {
      withUser(LOG.atWarn(), after, grant.user())
          .addKeyValue("duplicate-role-name", grant.role())
          .log("ignored grant role request to a user");
    } else {
      withUser(LOG.atInfo(), after, grant.user())
          .addKeyValue("added-role-name", grant.role())
          .log("granted a role to a user");
    }
  }

  /// Logs that a role was granted a permission. The field `user-name` holds the name of the role,
  /// as in etcd's log message.
  private static void grantedPermission(AuthCommand.RoleGrantPermission grant) {
    Permission permission = Objects.requireNonNull(grant.permission());
    LOG.atInfo()
        .addKeyValue("user-name", grant.role())
        .addKeyValue("permission-name", permission.getPermType().name())
        .addKeyValue("key", permission.getKey().toStringUtf8())
        .addKeyValue("range-end", permission.getRangeEnd().toStringUtf8())
        .log("granted/updated a permission to a user");
  }

  private static LoggingEventBuilder withUser(
      LoggingEventBuilder line, AuthState state, String user) {
    return line.addKeyValue("user-name", user).addKeyValue("user-roles", roles(state, user));
  }

  private static List<String> roles(AuthState state, String user) {
    return state.users().getOrDefault(user, User.getDefaultInstance()).getRolesList();
  }
}
