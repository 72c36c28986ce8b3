package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.AuthCommand;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/// From wire messages to commands on users and roles, and the requests that carry a password's hash
/// instead of the password.
public final class AuthCommands {
  private AuthCommands() {}

  /// The command in an entry, null when it is none on users and roles.
  static @Nullable AuthCommand of(InternalRaftRequest request) {
    if (request.hasAuthenticate()) {
      var login = request.getAuthenticate();
      return new AuthCommand.Authenticate(login.getName(), login.getSimpleToken());
    } else if (request.hasAuthEnable()) {
      return new AuthCommand.Enable();
    } else if (request.hasAuthDisable()) {
      return new AuthCommand.Disable();
    } else if (request.hasAuthStatus()) {
      return new AuthCommand.Status();
    }
    AuthCommand onUser = onUser(request);
    return onUser != null ? onUser : onRole(request);
  }

  private static @Nullable AuthCommand onUser(InternalRaftRequest request) {
    if (request.hasAuthUserAdd()) {
      var add = request.getAuthUserAdd();
      return new AuthCommand.UserAdd(
          add.getName(), hash(add.getHashedPassword()), add.getOptions().getNoPassword());
    } else if (request.hasAuthUserDelete()) {
      return new AuthCommand.UserDelete(request.getAuthUserDelete().getName());
    } else if (request.hasAuthUserGet()) {
      return new AuthCommand.UserGet(request.getAuthUserGet().getName());
    } else if (request.hasAuthUserChangePassword()) {
      var change = request.getAuthUserChangePassword();
      return new AuthCommand.UserChangePassword(change.getName(), hash(change.getHashedPassword()));
    } else if (request.hasAuthUserGrantRole()) {
      var grant = request.getAuthUserGrantRole();
      return new AuthCommand.UserGrantRole(grant.getUser(), grant.getRole());
    } else if (request.hasAuthUserRevokeRole()) {
      var revoke = request.getAuthUserRevokeRole();
      return new AuthCommand.UserRevokeRole(revoke.getName(), revoke.getRole());
    } else if (request.hasAuthUserList()) {
      return new AuthCommand.UserList();
    }
    return null;
  }

  private static @Nullable AuthCommand onRole(InternalRaftRequest request) {
    if (request.hasAuthRoleAdd()) {
      return new AuthCommand.RoleAdd(request.getAuthRoleAdd().getName());
    } else if (request.hasAuthRoleDelete()) {
      return new AuthCommand.RoleDelete(request.getAuthRoleDelete().getRole());
    } else if (request.hasAuthRoleGet()) {
      return new AuthCommand.RoleGet(request.getAuthRoleGet().getRole());
    } else if (request.hasAuthRoleList()) {
      return new AuthCommand.RoleList();
    } else if (request.hasAuthRoleGrantPermission()) {
      var grant = request.getAuthRoleGrantPermission();
      return new AuthCommand.RoleGrantPermission(
          grant.getName(), grant.hasPerm() ? grant.getPerm() : null);
    } else if (request.hasAuthRoleRevokePermission()) {
      var revoke = request.getAuthRoleRevokePermission();
      return new AuthCommand.RoleRevokePermission(
          revoke.getRole(), revoke.getKey(), revoke.getRangeEnd());
    }
    return null;
  }

  /// In entries the hash's text is in base64.
  private static @Nullable ByteString hash(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static String base64(String hash) {
    return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
  }

  /// The request as it is proposed (AUTH-10).
  ///
  /// @param hash text of bcrypt, empty for a user without a password
  public static AuthUserAddRequest withHash(AuthUserAddRequest request, String hash) {
    return request.toBuilder().clearPassword().setHashedPassword(base64(hash)).build();
  }

  /// The request as it is proposed (AUTH-15).
  ///
  /// @param hash text of bcrypt, empty for an empty password
  public static AuthUserChangePasswordRequest withHash(
      AuthUserChangePasswordRequest request, String hash) {
    return request.toBuilder().clearPassword().setHashedPassword(base64(hash)).build();
  }
}
