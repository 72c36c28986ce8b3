package dev.etcdj.core.statemachine.auth;

import dev.etcdj.proto.authpb.Permission.Type;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// What the roles of one user add up to.
///
/// @param root whether he holds the role `root`, which may do everything
/// @param read keys that he may read
/// @param write keys that he may write
record UserRights(boolean root, GrantedKeys read, GrantedKeys write) {

  /// Roles that are named but do not exist grant nothing (AUTH-35).
  static UserRights of(User user, Map<String, Role> roles) {
    List<dev.etcdj.proto.authpb.Permission> read = new ArrayList<>();
    List<dev.etcdj.proto.authpb.Permission> write = new ArrayList<>();
    for (String name : user.getRolesList()) {
      Role role = roles.get(name);
      if (role != null) {
        for (var grant : role.getKeyPermissionList()) {
          if (grant.getPermType() != Type.WRITE) {
            read.add(grant);
          }
          if (grant.getPermType() != Type.READ) {
            write.add(grant);
          }
        }
      }
    }
    return new UserRights(
        user.getRolesList().contains(AuthState.ROOT), GrantedKeys.of(read), GrantedKeys.of(write));
  }
}
