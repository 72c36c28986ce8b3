package dev.etcdj.server.authfile;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.proto.authpb.Permission;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The cluster's record of the users and roles that came from the auth file. It tells one that has
/// left the file from one that was added by hand, also on a member that never saw the earlier file.
///
/// The record is a role that nobody holds, with a permission for the key `user:NAME` or `role:NAME`
/// of each. So etcd and every release replicate it, and each snapshot and backup has it.
final class DeclaredNames {
  static final String ROLE = "etcd-j-auth-file";
  static final String USER_PREFIX = "user:";
  static final String ROLE_PREFIX = "role:";

  private DeclaredNames() {}

  /// The permissions that record `file`. They leave out `root`, which cannot be deleted.
  static List<Permission> of(AuthFile file) {
    return Stream.concat(
            entries(USER_PREFIX, file.users().keySet()),
            entries(ROLE_PREFIX, file.roles().keySet()))
        .toList();
  }

  private static Stream<Permission> entries(String prefix, Set<String> names) {
    return names.stream()
        .filter(name -> !name.equals(AuthState.ROOT))
        .map(
            name -> Permission.newBuilder().setKey(ByteString.copyFromUtf8(prefix + name)).build());
  }

  /// The names with this prefix that `record` has and `declared` lacks.
  static List<String> departed(List<Permission> record, String prefix, Set<String> declared) {
    return record.stream()
        .map(entry -> entry.getKey().toStringUtf8())
        .filter(key -> key.startsWith(prefix))
        .map(key -> key.substring(prefix.length()))
        .filter(name -> !declared.contains(name))
        .toList();
  }
}
