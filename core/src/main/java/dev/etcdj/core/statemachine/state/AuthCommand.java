package dev.etcdj.core.statemachine.state;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission;
import org.jspecify.annotations.Nullable;

/// What an entry asks of users and roles. Questions go through the log too, as in etcd, so that
/// they are answered as of one point in it.
public sealed interface AuthCommand {
  /// Authentication is asked for from now on.
  record Enable() implements AuthCommand {}

  /// It is no more.
  record Disable() implements AuthCommand {}

  /// Asks whether it is.
  record Status() implements AuthCommand {}

  /// Somebody has proved to the proposing member that he is `user`.
  ///
  /// @param tokenPrefix begins his token, empty when there is to be none
  record Authenticate(String user, String tokenPrefix) implements AuthCommand {}

  /// @param passwordHash text of bcrypt; null when the entry holds something else
  record UserAdd(String name, @Nullable ByteString passwordHash, boolean noPassword)
      implements AuthCommand {}

  record UserDelete(String name) implements AuthCommand {}

  /// @param passwordHash as for [UserAdd]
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

  /// @param permission null when the request has none
  record RoleGrantPermission(String role, @Nullable Permission permission) implements AuthCommand {}

  record RoleRevokePermission(String role, ByteString key, ByteString rangeEnd)
      implements AuthCommand {}
}
