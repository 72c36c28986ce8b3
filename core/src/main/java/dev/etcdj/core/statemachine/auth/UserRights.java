package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.User;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The permissions of all roles of one user. It refers to the roles and does not merge them,
/// because a merged copy for each user would take users × permissions of heap.
///
/// @param root whether the user has the role `root`, which has all permissions
record UserRights(boolean root, List<RoleRights> roles) {

  /// A role that does not exist grants nothing (AUTH-35).
  static UserRights of(User user, Map<String, RoleRights> roles) {
    List<String> names = user.getRolesList();
    return new UserRights(
        names.contains(AuthState.ROOT),
        names.stream().map(roles::get).filter(Objects::nonNull).toList());
  }

  /// Whether the user may access all keys from `key` to `rangeEnd` (exclusive). If `rangeEnd` is
  /// empty, only `key` is checked.
  boolean covers(ByteString key, ByteString rangeEnd, boolean write) {
    ByteString end = grantedUntil(key, rangeEnd, write);
    // `key` must be granted even if the requested range contains no key, that is, if `rangeEnd` is
    // not above `key` (AUTH-34).
    return end == null || (!end.equals(key) && GrantedKeys.reaches(end, rangeEnd));
  }

  /// Follows the granted intervals from `key`, from one role to the next (AUTH-31), until they end
  /// or reach `rangeEnd`.
  ///
  /// @return the exclusive end of the keys that were found to be granted: `key` if that key is not
  ///     granted, or null if all keys from `key` on are
  @Nullable ByteString grantedUntil(ByteString key, ByteString rangeEnd, boolean write) {
    if (root) {
      return null;
    }
    ByteString end = key;
    for (int at = 0, misses = 0; misses < roles.size(); at = (at + 1) % roles.size()) {
      GrantedKeys.Interval found = roles.get(at).keys(write).containing(end);
      if (found == null) {
        misses++;
        continue;
      }
      end = found.end();
      if (end == null || GrantedKeys.reaches(end, rangeEnd)) {
        break;
      }
      misses = 0;
    }
    return end;
  }
}
