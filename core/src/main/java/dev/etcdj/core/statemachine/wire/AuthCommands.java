package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.AuthCommand;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.text.Base64Text;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/// Converts protobuf requests into auth commands, and replaces the password in a request with its
/// hash before the request is proposed.
public final class AuthCommands {
  private AuthCommands() {}

  /// Converts `request` into an auth command. Returns null if it is not an auth request.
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
    AuthCommand userCommand = userCommand(request);
    return userCommand != null ? userCommand : roleCommand(request);
  }

  private static @Nullable AuthCommand userCommand(InternalRaftRequest request) {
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

  private static @Nullable AuthCommand roleCommand(InternalRaftRequest request) {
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

  /// Decodes a password hash, which Raft entries store as base64. Returns null if the text is not
  /// valid base64.
  private static @Nullable ByteString hash(String base64) {
    try {
      return ByteString.copyFrom(Base64Text.decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static String base64(String hash) {
    return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
  }

  /// Returns a copy of `request` with the password replaced by its hash. The copy is what gets
  /// proposed, so that no password is written to the WAL (AUTH-10).
  ///
  /// @param hash the bcrypt hash as text; empty for a user without a password
  public static AuthUserAddRequest withHash(AuthUserAddRequest request, String hash) {
    return request.toBuilder().clearPassword().setHashedPassword(base64(hash)).build();
  }

  /// Returns a copy of `request` with the password replaced by its hash. The copy is what gets
  /// proposed, so that no password is written to the WAL.
  ///
  /// @param hash the bcrypt hash as text; empty for an empty password (AUTH-15)
  public static AuthUserChangePasswordRequest withHash(
      AuthUserChangePasswordRequest request, String hash) {
    return request.toBuilder().clearPassword().setHashedPassword(base64(hash)).build();
  }
}
