package dev.etcdj.core.statemachine.auth;

import dev.etcdj.proto.authpb.Permission.Type;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The merged permissions of all roles of one user.
///
/// @param root whether the user has the role `root`, which has all permissions
/// @param read the keys that the user may read
/// @param write the keys that the user may write
record UserRights(boolean root, GrantedKeys read, GrantedKeys write) {

  /// Combines the permissions of all roles of `user`. A role that does not exist grants nothing
  /// (AUTH-35).
  static UserRights of(User user, Map<String, Role> roles) {
    List<dev.etcdj.proto.authpb.Permission> read = new ArrayList<>();
    List<dev.etcdj.proto.authpb.Permission> write = new ArrayList<>();
    for (String name : user.getRolesList()) {
      Role role = roles.get(name);
      if (role != null) {
        for (var grant : role.getKeyPermissionList()) {
          // As in etcd, a permission of an unknown type grants nothing.
          Type type = grant.getPermType();
          if (type == Type.READ || type == Type.READWRITE) {
            read.add(grant);
          }
          if (type == Type.WRITE || type == Type.READWRITE) {
            write.add(grant);
          }
        }
      }
    }
    return new UserRights(
        user.getRolesList().contains(AuthState.ROOT), GrantedKeys.of(read), GrantedKeys.of(write));
  }
}
