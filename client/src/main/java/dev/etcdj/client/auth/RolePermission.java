package dev.etcdj.client.auth;

import dev.etcdj.client.kv.KeyRange;

/// What a role may do with a range of keys.
///
/// ```java
/// auth.grantPermission("reader", new RolePermission(Access.READ, KeyRange.all()));
/// ```
///
/// Source: authpb.Permission.
public record RolePermission(Access access, KeyRange range) {
  /// Kinds of access, in the order of their numbers on the wire.
  public enum Access {
    READ,
    WRITE,
    READWRITE
  }

  static RolePermission of(dev.etcdj.proto.authpb.Permission wire) {
    return new RolePermission(
        Access.valueOf(wire.getPermType().name()), KeyRange.of(wire.getKey(), wire.getRangeEnd()));
  }

  dev.etcdj.proto.authpb.Permission wire() {
    return dev.etcdj.proto.authpb.Permission.newBuilder()
        .setPermTypeValue(access.ordinal())
        .setKey(range.key())
        .setRangeEnd(range.end())
        .build();
  }
}
