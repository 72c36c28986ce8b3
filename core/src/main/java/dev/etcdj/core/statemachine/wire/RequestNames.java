package dev.etcdj.core.statemachine.wire;

import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;

/// The names that etcd's metrics and logs use for the requests that go through Raft.
public final class RequestNames {
  private RequestNames() {}

  /// Returns the name of a request type, or "Unknown".
  ///
  /// @param field the number of the request's field in `InternalRaftRequest`
  public static String of(int field) {
    return switch (field) {
      case InternalRaftRequest.RANGE_FIELD_NUMBER -> "Range";
      case InternalRaftRequest.PUT_FIELD_NUMBER -> "Put";
      case InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER -> "DeleteRange";
      case InternalRaftRequest.TXN_FIELD_NUMBER -> "Txn";
      case InternalRaftRequest.COMPACTION_FIELD_NUMBER -> "Compaction";
      case InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER -> "LeaseGrant";
      case InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER -> "LeaseRevoke";
      case InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER -> "LeaseCheckpoint";
      case InternalRaftRequest.ALARM_FIELD_NUMBER -> "Alarm";
      case InternalRaftRequest.AUTH_ENABLE_FIELD_NUMBER -> "AuthEnable";
      case InternalRaftRequest.AUTH_DISABLE_FIELD_NUMBER -> "AuthDisable";
      case InternalRaftRequest.AUTHENTICATE_FIELD_NUMBER -> "Authenticate";
      case InternalRaftRequest.AUTH_STATUS_FIELD_NUMBER -> "AuthStatus";
      case InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER -> "AuthUserAdd";
      case InternalRaftRequest.AUTH_USER_DELETE_FIELD_NUMBER -> "AuthUserDelete";
      case InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER -> "AuthUserGet";
      case InternalRaftRequest.AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER -> "AuthUserChangePassword";
      case InternalRaftRequest.AUTH_USER_GRANT_ROLE_FIELD_NUMBER -> "AuthUserGrantRole";
      case InternalRaftRequest.AUTH_USER_REVOKE_ROLE_FIELD_NUMBER -> "AuthUserRevokeRole";
      case InternalRaftRequest.AUTH_USER_LIST_FIELD_NUMBER -> "AuthUserList";
      case InternalRaftRequest.AUTH_ROLE_LIST_FIELD_NUMBER -> "AuthRoleList";
      case InternalRaftRequest.AUTH_ROLE_ADD_FIELD_NUMBER -> "AuthRoleAdd";
      case InternalRaftRequest.AUTH_ROLE_DELETE_FIELD_NUMBER -> "AuthRoleDelete";
      case InternalRaftRequest.AUTH_ROLE_GET_FIELD_NUMBER -> "AuthRoleGet";
      case InternalRaftRequest.AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER -> "AuthRoleGrantPermission";
      case InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER ->
          "AuthRoleRevokePermission";
      case InternalRaftRequest.CLUSTER_VERSION_SET_FIELD_NUMBER -> "ClusterVersionSet";
      case InternalRaftRequest.CLUSTER_MEMBER_ATTR_SET_FIELD_NUMBER -> "ClusterMemberAttrSet";
      case InternalRaftRequest.DOWNGRADE_INFO_SET_FIELD_NUMBER -> "DowngradeInfoSet";
      case InternalRaftRequest.DOWNGRADE_VERSION_TEST_FIELD_NUMBER -> "DowngradeVersionTest";
      default -> "Unknown";
    };
  }
}
