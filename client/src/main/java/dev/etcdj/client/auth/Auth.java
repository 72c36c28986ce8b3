package dev.etcdj.client.auth;

import com.google.protobuf.MessageLite;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.AuthDisableResponse;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthEnableResponse;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleListRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.etcdj.proto.etcdserverpb.AuthStatusRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateResponse;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Authentication, users and roles. Users have roles, and roles have permissions on key ranges.
///
/// ```java
/// auth.addUser("billing", password)
///     .thenCompose(added -> auth.grantRole("billing", "reader"));
/// ```
///
/// Thread: safe.
public final class Auth {
  private final Calls calls;

  /// Creates the API for `Client.auth`.
  ///
  /// @hidden
  public Auth(Calls calls) {
    this.calls = calls.needingLeader();
  }

  /// Returns a view of this API with other settings.
  public Auth with(CallSettings settings) {
    return new Auth(calls.with(settings));
  }

  /// Logs in once. With `ClientConfig.Builder.user` the client logs in automatically instead.
  ///
  /// @return the user's token, which a [dev.etcdj.client.transport.TokenSource] can supply to
  ///     requests. It expires after some minutes without use, and when the user's password changes
  public CompletableFuture<String> authenticate(String user, String password) {
    return calls.unary(
        AuthGrpc.getAuthenticateMethod(),
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build(),
        Retry.READ,
        AuthenticateResponse::getToken);
  }

  /// Returns whether authentication is enabled.
  public CompletableFuture<AuthStatusResponse> status() {
    return calls.unary(
        AuthGrpc.getAuthStatusMethod(),
        AuthStatusRequest.getDefaultInstance(),
        Retry.READ,
        wire ->
            new AuthStatusResponse(
                ResponseHeader.of(wire.getHeader()), wire.getEnabled(), wire.getAuthRevision()));
  }

  /// Enables authentication. A user `root` with the role `root` must exist.
  public CompletableFuture<ResponseHeader> enable() {
    return change(
        AuthGrpc.getAuthEnableMethod(),
        AuthEnableRequest.getDefaultInstance(),
        AuthEnableResponse::getHeader);
  }

  /// Disables authentication, so that every client has all permissions.
  public CompletableFuture<ResponseHeader> disable() {
    return change(
        AuthGrpc.getAuthDisableMethod(),
        AuthDisableRequest.getDefaultInstance(),
        AuthDisableResponse::getHeader);
  }

  /// Adds a user who logs in with a password.
  public CompletableFuture<ResponseHeader> addUser(String name, String password) {
    return addUser(AuthUserAddRequest.newBuilder().setName(name).setPassword(password), false);
  }

  /// Adds a user that can authenticate only with a client certificate.
  public CompletableFuture<ResponseHeader> addUserWithoutPassword(String name) {
    return addUser(AuthUserAddRequest.newBuilder().setName(name), true);
  }

  private CompletableFuture<ResponseHeader> addUser(
      AuthUserAddRequest.Builder user, boolean noPassword) {
    return change(
        AuthGrpc.getUserAddMethod(),
        user.setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword)).build(),
        AuthUserAddResponse::getHeader);
  }

  /// Deletes a user.
  public CompletableFuture<ResponseHeader> deleteUser(String name) {
    return change(
        AuthGrpc.getUserDeleteMethod(),
        AuthUserDeleteRequest.newBuilder().setName(name).build(),
        AuthUserDeleteResponse::getHeader);
  }

  /// Changes a user's password, which invalidates the user's tokens.
  public CompletableFuture<ResponseHeader> changePassword(String user, String password) {
    return change(
        AuthGrpc.getUserChangePasswordMethod(),
        AuthUserChangePasswordRequest.newBuilder().setName(user).setPassword(password).build(),
        AuthUserChangePasswordResponse::getHeader);
  }

  /// Reads a user's roles.
  public CompletableFuture<UserResponse> user(String name) {
    return calls.unary(
        AuthGrpc.getUserGetMethod(),
        AuthUserGetRequest.newBuilder().setName(name).build(),
        Retry.READ,
        wire ->
            new UserResponse(
                ResponseHeader.of(wire.getHeader()), List.copyOf(wire.getRolesList())));
  }

  /// Lists all users.
  public CompletableFuture<UserListResponse> users() {
    return calls.unary(
        AuthGrpc.getUserListMethod(),
        AuthUserListRequest.getDefaultInstance(),
        Retry.READ,
        wire ->
            new UserListResponse(
                ResponseHeader.of(wire.getHeader()), List.copyOf(wire.getUsersList())));
  }

  /// Grants a role to a user.
  public CompletableFuture<ResponseHeader> grantRole(String user, String role) {
    return change(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build(),
        AuthUserGrantRoleResponse::getHeader);
  }

  /// Revokes a role from a user.
  public CompletableFuture<ResponseHeader> revokeRole(String user, String role) {
    return change(
        AuthGrpc.getUserRevokeRoleMethod(),
        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build(),
        AuthUserRevokeRoleResponse::getHeader);
  }

  /// Adds a role without permissions.
  public CompletableFuture<ResponseHeader> addRole(String name) {
    return change(
        AuthGrpc.getRoleAddMethod(),
        AuthRoleAddRequest.newBuilder().setName(name).build(),
        AuthRoleAddResponse::getHeader);
  }

  /// Deletes a role and revokes it from all users.
  public CompletableFuture<ResponseHeader> deleteRole(String name) {
    return change(
        AuthGrpc.getRoleDeleteMethod(),
        AuthRoleDeleteRequest.newBuilder().setRole(name).build(),
        AuthRoleDeleteResponse::getHeader);
  }

  /// Reads a role's permissions.
  public CompletableFuture<RoleResponse> role(String name) {
    return calls.unary(
        AuthGrpc.getRoleGetMethod(),
        AuthRoleGetRequest.newBuilder().setRole(name).build(),
        Retry.READ,
        wire ->
            new RoleResponse(
                ResponseHeader.of(wire.getHeader()),
                wire.getPermList().stream().map(RolePermission::of).toList()));
  }

  /// Lists all roles.
  public CompletableFuture<RoleListResponse> roles() {
    return calls.unary(
        AuthGrpc.getRoleListMethod(),
        AuthRoleListRequest.getDefaultInstance(),
        Retry.READ,
        wire ->
            new RoleListResponse(
                ResponseHeader.of(wire.getHeader()), List.copyOf(wire.getRolesList())));
  }

  /// Grants a permission to a role, replacing any permission for the same range.
  public CompletableFuture<ResponseHeader> grantPermission(String role, RolePermission permission) {
    return change(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(role)
            .setPerm(permission.wire())
            .build(),
        AuthRoleGrantPermissionResponse::getHeader);
  }

  /// Revokes a role's permission for exactly this range.
  public CompletableFuture<ResponseHeader> revokePermission(String role, KeyRange range) {
    return change(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(range.key())
            .setRangeEnd(range.end())
            .build(),
        AuthRoleRevokePermissionResponse::getHeader);
  }

  private <Q extends MessageLite, R> CompletableFuture<ResponseHeader> change(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<R, dev.etcdj.proto.etcdserverpb.ResponseHeader> header) {
    return calls.unary(method, request, wire -> ResponseHeader.of(header.apply(wire)));
  }
}
