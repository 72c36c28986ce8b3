package dev.etcdj.core.statemachine.auth;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import dev.etcdj.proto.authpb.Permission.Type;
import dev.etcdj.proto.authpb.Role;
import java.util.Objects;

/// A role, with the keys that it grants. They are computed on first use, and all holders of the
/// role share them until the role changes.
record RoleRights(Role role, Supplier<GrantedKeys> read, Supplier<GrantedKeys> write) {
  RoleRights(Role role) {
    this(role, granted(role, Type.READ), granted(role, Type.WRITE));
  }

  GrantedKeys keys(boolean toWrite) {
    return Objects.requireNonNull((toWrite ? write : read).get());
  }

  /// As in etcd, a permission of an unknown type grants nothing.
  private static Supplier<GrantedKeys> granted(Role role, Type access) {
    return Suppliers.memoize(
        () ->
            GrantedKeys.of(
                role.getKeyPermissionList().stream()
                    .filter(it -> it.getPermType() == access || it.getPermType() == Type.READWRITE)
                    .toList()));
  }
}
