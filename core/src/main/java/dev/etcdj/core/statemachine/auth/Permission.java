package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;

/// The permission that a caller needs for a request.
public sealed interface Permission {
  /// Requires no authentication.
  Permission NOTHING = new Nothing();

  /// Requires any authenticated user.
  Permission ANY_USER = new AnyUser();

  /// Requires the role `root`.
  Permission ROOT = new Root();

  /// The type of [#NOTHING], which requires no authentication.
  record Nothing() implements Permission {}

  /// The type of [#ANY_USER], which requires any authenticated user.
  record AnyUser() implements Permission {}

  /// The type of [#ROOT], which requires the role `root`.
  record Root() implements Permission {}

  /// Requires that the caller has the role `root` or is the user `name`.
  record RootOrUser(String name) implements Permission {}

  /// Requires that the caller has the role `root` or the role `role`.
  record RootOrHolder(String role) implements Permission {}

  /// Requires read permission for the keys from `key` to `end` (exclusive), or only for `key` if
  /// `end` is empty.
  record Read(ByteString key, ByteString end) implements Permission {}

  /// Requires write permission for the keys from `key` to `end` (exclusive), or only for `key` if
  /// `end` is empty.
  record Write(ByteString key, ByteString end) implements Permission {}

  /// Requires the role `root`, or read permission for every key that is attached to the lease.
  record ReadLease(long id) implements Permission {}

  /// Requires the role `root`, or read permission for every key that is attached to any lease.
  record ReadAllLeases() implements Permission {}

  /// Requires the role `root`, or write permission for every key that is attached to the lease.
  record WriteLease(long id) implements Permission {}

  /// Requires every permission in `parts`. The permissions are checked in list order.
  record All(List<Permission> parts) implements Permission {
    public All {
      parts = List.copyOf(parts);
    }
  }
}
