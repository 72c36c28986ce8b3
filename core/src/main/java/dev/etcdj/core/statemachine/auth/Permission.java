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

  /// See [#NOTHING].
  record Nothing() implements Permission {}

  /// See [#ANY_USER].
  record AnyUser() implements Permission {}

  /// See [#ROOT].
  record Root() implements Permission {}

  /// Requires that the caller has the role `root` or is the user `name`.
  record RootOrUser(String name) implements Permission {}

  /// Requires that the caller has the role `root` or the role `role`.
  record RootOrHolder(String role) implements Permission {}

  /// Requires read permission from `key` to `end` (exclusive), or only for `key` if `end` is empty.
  record Read(ByteString key, ByteString end) implements Permission {}

  /// Requires write permission for a range, which is given as in [Read].
  record Write(ByteString key, ByteString end) implements Permission {}

  /// Requires the role `root`, or read permission for every key that is attached to the lease.
  record ReadLease(long id) implements Permission {}

  /// Requires the role `root`, or read permission for every key that is attached to any lease.
  record ReadAllLeases() implements Permission {}

  /// Requires the role `root`, or write permission for every key that is attached to the lease.
  record WriteLease(long id) implements Permission {}

  /// Requires all of `parts`, which are checked in list order.
  record All(List<Permission> parts) implements Permission {
    public All {
      parts = List.copyOf(parts);
    }
  }
}
