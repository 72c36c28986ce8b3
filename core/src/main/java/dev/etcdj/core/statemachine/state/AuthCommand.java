package dev.etcdj.core.statemachine.state;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission;
import org.jspecify.annotations.Nullable;

/// A command that reads or changes users, roles or the authentication setting. As in etcd, the
/// commands that only read also go through the Raft log, so that each read sees the state at one
/// log index.
public sealed interface AuthCommand {
  /// Enables authentication.
  record Enable() implements AuthCommand {}

  /// Disables authentication.
  record Disable() implements AuthCommand {}

  /// Reads whether authentication is enabled.
  record Status() implements AuthCommand {}

  /// Logs in `user`, whose password the proposing member has verified.
  ///
  /// @param tokenPrefix the random part of the new simple token, to which the entry's log index is
  ///     appended; empty if no simple token is to be created
  record Authenticate(String user, String tokenPrefix) implements AuthCommand {}

  /// @param passwordHash the bcrypt hash of the password, as text; null if the log entry contains
  ///     no valid hash
  record UserAdd(String name, @Nullable ByteString passwordHash, boolean noPassword)
      implements AuthCommand {}

  record UserDelete(String name) implements AuthCommand {}

  /// @param passwordHash the bcrypt hash of the new password, as text; null if the log entry
  ///     contains no valid hash
  record UserChangePassword(String name, @Nullable ByteString passwordHash)
      implements AuthCommand {}

  record UserGrantRole(String user, String role) implements AuthCommand {}

  record UserRevokeRole(String user, String role) implements AuthCommand {}

  record UserGet(String name) implements AuthCommand {}

  record UserList() implements AuthCommand {}

  record RoleAdd(String name) implements AuthCommand {}

  record RoleDelete(String name) implements AuthCommand {}

  record RoleGet(String name) implements AuthCommand {}

  record RoleList() implements AuthCommand {}

  /// @param permission the permission to grant; null if the request contains no permission
  record RoleGrantPermission(String role, @Nullable Permission permission) implements AuthCommand {}

  record RoleRevokePermission(String role, ByteString key, ByteString rangeEnd)
      implements AuthCommand {}
}
