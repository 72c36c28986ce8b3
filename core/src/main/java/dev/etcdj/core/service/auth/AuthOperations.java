package dev.etcdj.core.service.auth;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.ProposedOperation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.AuthDisableResponse;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthEnableResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleListRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleListResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.etcdj.proto.etcdserverpb.AuthStatusRequest;
import dev.etcdj.proto.etcdserverpb.AuthStatusResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGetResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserListResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// The RPCs of the service `etcdserverpb.Auth`, except the RPCs in [PasswordOperations]. Every
/// request is proposed to Raft, even a read-only request, and the apply loop checks the caller's
/// permission.
public final class AuthOperations {
  private AuthOperations() {}

  /// An RPC that proposes its request to Raft unchanged, and builds the response from the result of
  /// applying that log entry.
  private static final class Rpc<Q extends MessageLite, R extends ApplyResult>
      extends ProposedOperation<Q, R> {
    private final ResponseHeaders headers;
    private final Function<Q, Permission> permission;
    private final ToLongFunction<R> revision;
    private final ResponseFactory<R> responseFactory;

    Rpc(
        ResponseHeaders headers,
        String method,
        Q requestPrototype,
        int field,
        Function<Q, Permission> permission,
        Class<R> resultType,
        ToLongFunction<R> revision,
        ResponseFactory<R> responseFactory) {
      super(
          "etcdserverpb.Auth/" + method,
          requestPrototype,
          LearnerPolicy.REFUSED,
          field,
          resultType);
      this.headers = headers;
      this.permission = permission;
      this.revision = revision;
      this.responseFactory = responseFactory;
    }

    @Override
    public Permission permission(Q request) {
      return permission.apply(request);
    }

    @Override
    public Permission upfrontPermission(Q request) {
      return Permission.NOTHING;
    }

    @Override
    protected void respond(UnaryCall<Q> call, R result) {
      ResponseHeader header = headers.message(revision.applyAsLong(result));
      call.replyWhenReserved(() -> responseFactory.create(header, result));
    }
  }

  private interface ResponseFactory<R> {
    MessageLite create(ResponseHeader header, R result);
  }

  /// Creates an RPC that changes the auth state. The RPC requires the root role, and its response
  /// has only a header.
  private static <Q extends MessageLite> Rpc<Q, ApplyResult.AuthDone> change(
      ResponseHeaders headers,
      String method,
      Q requestPrototype,
      int field,
      Function<ResponseHeader, MessageLite> responseFactory) {
    return new Rpc<>(
        headers,
        method,
        requestPrototype,
        field,
        _ -> Permission.ROOT,
        ApplyResult.AuthDone.class,
        ApplyResult.AuthDone::revision,
        (header, _) -> responseFactory.apply(header));
  }

  private static <Q extends MessageLite> Rpc<Q, ApplyResult.Names> names(
      ResponseHeaders headers,
      String method,
      Q requestPrototype,
      int field,
      Function<Q, Permission> permission,
      ResponseFactory<ApplyResult.Names> responseFactory) {
    return new Rpc<>(
        headers,
        method,
        requestPrototype,
        field,
        permission,
        ApplyResult.Names.class,
        ApplyResult.Names::revision,
        responseFactory);
  }

  public static List<Operation<?>> all(ResponseHeaders headers) {
    return List.of(
        change(
            headers,
            "AuthEnable",
            AuthEnableRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ENABLE_FIELD_NUMBER,
            header -> AuthEnableResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "AuthDisable",
            AuthDisableRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_DISABLE_FIELD_NUMBER,
            header -> AuthDisableResponse.newBuilder().setHeader(header).build()),
        status(headers),
        userGet(headers),
        names(
            headers,
            "UserList",
            AuthUserListRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_USER_LIST_FIELD_NUMBER,
            _ -> Permission.ROOT,
            (header, result) ->
                AuthUserListResponse.newBuilder()
                    .setHeader(header)
                    .addAllUsers(result.names())
                    .build()),
        change(
            headers,
            "UserDelete",
            AuthUserDeleteRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_USER_DELETE_FIELD_NUMBER,
            header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "UserGrantRole",
            AuthUserGrantRoleRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_USER_GRANT_ROLE_FIELD_NUMBER,
            header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "UserRevokeRole",
            AuthUserRevokeRoleRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_USER_REVOKE_ROLE_FIELD_NUMBER,
            header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "RoleAdd",
            AuthRoleAddRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ROLE_ADD_FIELD_NUMBER,
            header -> AuthRoleAddResponse.newBuilder().setHeader(header).build()),
        roleGet(headers),
        names(
            headers,
            "RoleList",
            AuthRoleListRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ROLE_LIST_FIELD_NUMBER,
            _ -> Permission.ROOT,
            (header, result) ->
                AuthRoleListResponse.newBuilder()
                    .setHeader(header)
                    .addAllRoles(result.names())
                    .build()),
        change(
            headers,
            "RoleDelete",
            AuthRoleDeleteRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ROLE_DELETE_FIELD_NUMBER,
            header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "RoleGrantPermission",
            AuthRoleGrantPermissionRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER,
            header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build()),
        change(
            headers,
            "RoleRevokePermission",
            AuthRoleRevokePermissionRequest.getDefaultInstance(),
            InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER,
            header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build()));
  }

  /// Creates the RPC `AuthStatus`, which requires no permission (AUTH-8).
  private static Operation<?> status(ResponseHeaders headers) {
    return new Rpc<>(
        headers,
        "AuthStatus",
        AuthStatusRequest.getDefaultInstance(),
        InternalRaftRequest.AUTH_STATUS_FIELD_NUMBER,
        _ -> Permission.NOTHING,
        ApplyResult.AuthStatus.class,
        ApplyResult.AuthStatus::revision,
        (header, result) ->
            AuthStatusResponse.newBuilder()
                .setHeader(header)
                .setEnabled(result.enabled())
                .setAuthRevision(result.authRevision())
                .build());
  }

  private static Operation<?> userGet(ResponseHeaders headers) {
    return names(
        headers,
        "UserGet",
        AuthUserGetRequest.getDefaultInstance(),
        InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER,
        request -> new Permission.RootOrUser(request.getName()),
        (header, result) ->
            AuthUserGetResponse.newBuilder().setHeader(header).addAllRoles(result.names()).build());
  }

  private static Operation<?> roleGet(ResponseHeaders headers) {
    return new Rpc<>(
        headers,
        "RoleGet",
        AuthRoleGetRequest.getDefaultInstance(),
        InternalRaftRequest.AUTH_ROLE_GET_FIELD_NUMBER,
        request -> new Permission.RootOrHolder(request.getRole()),
        ApplyResult.RolePermissions.class,
        ApplyResult.RolePermissions::revision,
        (header, result) ->
            AuthRoleGetResponse.newBuilder()
                .setHeader(header)
                .addAllPerm(result.permissions())
                .build());
  }
}
