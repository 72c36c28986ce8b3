package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;

/// What somebody must be allowed to do before a request is served.
public sealed interface Permission {
  /// Needs no user at all.
  Permission NOTHING = new Nothing();

  /// Needs a user, whoever it is.
  Permission ANY_USER = new AnyUser();

  /// Needs the role `root`.
  Permission ROOT = new Root();

  /// See [#NOTHING].
  record Nothing() implements Permission {}

  /// See [#ANY_USER].
  record AnyUser() implements Permission {}

  /// See [#ROOT].
  record Root() implements Permission {}

  /// Needs the role `root`, or to be the user of that name.
  record RootOrUser(String name) implements Permission {}

  /// Needs the role `root`, or to hold that role.
  record RootOrHolder(String role) implements Permission {}

  /// To read [key, end), or `key` alone when `end` is empty.
  record Read(ByteString key, ByteString end) implements Permission {}

  /// To write there.
  record Write(ByteString key, ByteString end) implements Permission {}

  /// To read every key that is attached to a lease; whoever holds `root` may.
  record ReadLease(long id) implements Permission {}

  /// To read every key that is attached to any lease; whoever holds `root` may.
  record ReadAllLeases() implements Permission {}

  /// To write every key that is attached to a lease; whoever holds `root` may.
  record WriteLease(long id) implements Permission {}

  /// All of them, checked in this order.
  record All(List<Permission> parts) implements Permission {
    public All {
      parts = List.copyOf(parts);
    }
  }
}
