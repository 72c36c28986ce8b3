package dev.etcdj.core.statemachine.state;

import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Executes one auth command: computes the new [AuthState] from the old one, and records which
/// users and roles changed. This class modifies no shared state. When it refuses a command by
/// throwing an exception, there is therefore nothing to undo.
final class AuthChange {
  private static final Comparator<ByteString> KEYS = ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final AuthState before;
  private final SetMultimap<String, String> holders;
  private final long index;
  private final long kvRevision;
  private final Set<String> changedUsers = new TreeSet<>();
  private final Set<String> changedRoles = new TreeSet<>();

  // The parts of the new `AuthState`. Only the users and roles of `state` are up to date.
  private boolean enabled;
  private long revision;
  private AuthState state;

  // The logins and logouts that `notifyListener` reports.
  private @Nullable String loggedOut;
  private boolean allLoggedOut;
  private ApplyResult.@Nullable LoggedIn loggedIn;

  /// @param holders the names of the users that hold each role in `before`
  /// @param index the log index of the command's entry. A login appends it to the new token, which
  ///     makes the token unique (AUTH-55).
  AuthChange(AuthState before, SetMultimap<String, String> holders, long index, long kvRevision) {
    this.holders = holders;
    this.before = before;
    this.index = index;
    this.kvRevision = kvRevision;
    this.enabled = before.enabled();
    this.revision = before.revision();
    this.state = before;
  }

  /// Returns the state after the command, or the `before` object itself if nothing has changed.
  AuthState after() {
    boolean same = enabled == before.enabled() && revision == before.revision();
    return same ? before : state.withStatus(enabled, revision);
  }

  /// Names of the users that were added, changed or deleted.
  Set<String> changedUsers() {
    return changedUsers;
  }

  /// Names of the roles that were added, changed or deleted.
  Set<String> changedRoles() {
    return changedRoles;
  }

  void notifyListener(AuthListener listener) {
    if (loggedIn != null && !loggedIn.token().isEmpty()) {
      listener.loggedIn(loggedIn.user(), loggedIn.token());
    } else if (loggedOut != null) {
      listener.loggedOut(loggedOut);
    } else if (allLoggedOut) {
      listener.allLoggedOut();
    }
  }

  ApplyResult execute(AuthCommand command) {
    return switch (command) {
      case AuthCommand.Enable _ -> enable();
      case AuthCommand.Disable _ -> disable();
      case AuthCommand.Status _ -> new ApplyResult.AuthStatus(kvRevision, enabled, revision);
      case AuthCommand.Authenticate login -> authenticate(login);
      case AuthCommand.UserAdd add -> addUser(add);
      case AuthCommand.UserDelete delete -> deleteUser(delete.name());
      case AuthCommand.UserChangePassword change -> changePassword(change);
      case AuthCommand.UserGrantRole grant -> grantRole(grant.user(), grant.role());
      case AuthCommand.UserRevokeRole revoke -> revokeRole(revoke.user(), revoke.role());
      case AuthCommand.UserGet get -> names(user(get.name()).getRolesList());
      case AuthCommand.UserList _ -> names(state.users().keySet());
      case AuthCommand.RoleAdd add -> addRole(add.name());
      case AuthCommand.RoleDelete delete -> deleteRole(delete.name());
      case AuthCommand.RoleGet get -> permissions(role(get.name()));
      case AuthCommand.RoleList _ -> names(state.roles().keySet());
      case AuthCommand.RoleGrantPermission grant -> grant(grant.role(), grant.permission());
      case AuthCommand.RoleRevokePermission revoke -> revoke(revoke);
    };
  }

  // ---- enabling, disabling and logging in -------------------------------------------------------

  /// Enables authentication. The user `root` must exist and must have been granted the role `root`,
  /// but that role need not have been created (AUTH-5).
  private ApplyResult enable() {
    if (!enabled) {
      User root = state.users().get(AuthState.ROOT);
      if (root == null) {
        throw RpcError.ROOT_USER_NOT_EXIST.exception();
      }
      if (!root.getRolesList().contains(AuthState.ROOT)) {
        throw RpcError.ROOT_ROLE_NOT_EXIST.exception();
      }
      enabled = true;
    }
    return done();
  }

  /// Disables authentication, which invalidates all simple tokens (AUTH-6).
  private ApplyResult disable() {
    if (enabled) {
      enabled = false;
      allLoggedOut = true;
      revision++;
    }
    return done();
  }

  /// Logs in a user. The proposing member has already verified the password. The user is checked
  /// again here, because it may have been deleted or changed since the proposal (AUTH-50).
  private ApplyResult authenticate(AuthCommand.Authenticate login) {
    if (!enabled) {
      throw RpcError.AUTH_NOT_ENABLED.exception();
    }
    User user = state.users().get(login.user());
    if (user == null) {
      throw RpcError.AUTH_FAILED.exception();
    }
    if (user.getOptions().getNoPassword()) {
      throw RpcError.NO_PASSWORD_USER.exception();
    }
    String token = login.tokenPrefix().isEmpty() ? "" : login.tokenPrefix() + "." + index;
    loggedIn = new ApplyResult.LoggedIn(kvRevision, login.user(), revision, token);
    return loggedIn;
  }

  // ---- users ------------------------------------------------------------------------------------

  private ApplyResult addUser(AuthCommand.UserAdd add) {
    if (add.name().isEmpty()) {
      throw RpcError.USER_EMPTY.exception();
    }
    if (state.users().containsKey(add.name())) {
      throw RpcError.USER_ALREADY_EXIST.exception();
    }
    User.Builder user =
        User.newBuilder()
            .setName(ByteString.copyFromUtf8(add.name()))
            // The options are stored even if they have the default value.
            .setOptions(UserAddOptions.newBuilder().setNoPassword(add.noPassword()));
    if (!add.noPassword()) {
      user.setPassword(requireHash(add.passwordHash()));
    }
    return put(user.build());
  }

  /// Deletes a user and invalidates the user's tokens. The user `root` cannot be deleted while
  /// authentication is enabled (AUTH-14).
  private ApplyResult deleteUser(String name) {
    if (enabled && name.equals(AuthState.ROOT)) {
      throw RpcError.INVALID_AUTH_MGMT.exception();
    }
    var _ = user(name);
    setUser(name, null);
    loggedOut = name;
    return changed();
  }

  /// Changes a user's password and invalidates the user's tokens. If the user was created with the
  /// option `no_password`, the new password is ignored (AUTH-15).
  private ApplyResult changePassword(AuthCommand.UserChangePassword change) {
    User user = user(change.name());
    loggedOut = change.name();
    return user.getOptions().getNoPassword()
        ? put(user)
        : put(user.toBuilder().setPassword(requireHash(change.passwordHash())).build());
  }

  /// Returns `passwordHash`, or throws the same error as etcd if the entry contains no hash.
  /// Members never propose such an entry.
  private static ByteString requireHash(@Nullable ByteString passwordHash) {
    if (passwordHash == null) {
      throw RpcError.NO_PASSWORD_USER.exception();
    }
    return passwordHash;
  }

  /// Grants a role to a user. The role must exist, unless it is `root`. Granting a role that the
  /// user already has changes nothing (AUTH-17).
  private ApplyResult grantRole(String name, String role) {
    User user = user(name);
    if (!role.equals(AuthState.ROOT) && !state.roles().containsKey(role)) {
      throw RpcError.ROLE_NOT_FOUND.exception();
    }
    if (user.getRolesList().contains(role)) {
      return done();
    }
    List<String> all = new ArrayList<>(user.getRolesList());
    all.add(role);
    all.sort(AuthState.NAME_ORDER);
    return put(user.toBuilder().clearRoles().addAllRoles(all).build());
  }

  /// Revokes a role from a user. The user `root` must keep the role `root` while authentication is
  /// enabled (AUTH-18).
  private ApplyResult revokeRole(String name, String role) {
    if (enabled && name.equals(AuthState.ROOT) && role.equals(AuthState.ROOT)) {
      throw RpcError.INVALID_AUTH_MGMT.exception();
    }
    User user = user(name);
    if (!user.getRolesList().contains(role)) {
      throw RpcError.ROLE_NOT_GRANTED.exception();
    }
    return put(without(user, role));
  }

  private static User without(User user, String role) {
    List<String> remaining =
        user.getRolesList().stream().filter(held -> !held.equals(role)).toList();
    return user.toBuilder().clearRoles().addAllRoles(remaining).build();
  }

  private User user(String name) {
    User user = state.users().get(name);
    if (user == null) {
      throw RpcError.USER_NOT_FOUND.exception();
    }
    return user;
  }

  private ApplyResult put(User user) {
    setUser(user.getName().toStringUtf8(), user);
    return changed();
  }

  private void setUser(String name, @Nullable User user) {
    state = state.withUser(name, user);
    changedUsers.add(name);
  }

  // ---- roles ------------------------------------------------------------------------------------

  private ApplyResult addRole(String name) {
    if (name.isEmpty()) {
      throw RpcError.ROLE_EMPTY.exception();
    }
    if (state.roles().containsKey(name)) {
      throw RpcError.ROLE_ALREADY_EXIST.exception();
    }
    return put(Role.newBuilder().setName(ByteString.copyFromUtf8(name)).build());
  }

  /// Deletes a role and revokes it from all users (AUTH-21).
  private ApplyResult deleteRole(String name) {
    if (enabled && name.equals(AuthState.ROOT)) {
      throw RpcError.INVALID_AUTH_MGMT.exception();
    }
    var _ = role(name);
    setRole(name, null);
    for (String holder : holders.get(name)) {
      setUser(holder, without(user(holder), name));
    }
    return changed();
  }

  /// Adds a permission to a role (AUTH-24..26). If the role already has a permission for the same
  /// key range, only its type is updated. As in etcd, only the first permission with that start key
  /// is compared, so duplicates are possible.
  private ApplyResult grant(String name, @Nullable Permission permission) {
    if (permission == null) {
      throw RpcError.PERMISSION_NOT_GIVEN.exception();
    }
    if (!isValid(permission.getKey(), permission.getRangeEnd())) {
      throw RpcError.INVALID_AUTH_MGMT.exception();
    }
    Role role = role(name);
    List<Permission> all = new ArrayList<>(role.getKeyPermissionList());
    int at = 0;
    while (at < all.size() && KEYS.compare(all.get(at).getKey(), permission.getKey()) < 0) {
      at++;
    }
    if (at < all.size() && isSame(all.get(at), permission.getKey(), permission.getRangeEnd())) {
      all.set(at, all.get(at).toBuilder().setPermTypeValue(permission.getPermTypeValue()).build());
    } else {
      all.add(permission);
      all.sort(Comparator.comparing(Permission::getKey, KEYS));
    }
    return put(role.toBuilder().clearKeyPermission().addAllKeyPermission(all).build());
  }

  private static boolean isValid(ByteString key, ByteString rangeEnd) {
    return !key.isEmpty()
        && (rangeEnd.isEmpty() || rangeEnd.equals(ZERO) || KEYS.compare(key, rangeEnd) < 0);
  }

  private static boolean isSame(Permission permission, ByteString key, ByteString rangeEnd) {
    return permission.getKey().equals(key) && permission.getRangeEnd().equals(rangeEnd);
  }

  /// Removes a permission from a role. The request must name exactly the key range that was granted
  /// (AUTH-27).
  private ApplyResult revoke(AuthCommand.RoleRevokePermission revoke) {
    Role role = role(revoke.role());
    List<Permission> remaining =
        role.getKeyPermissionList().stream()
            .filter(permission -> !isSame(permission, revoke.key(), revoke.rangeEnd()))
            .toList();
    if (remaining.size() == role.getKeyPermissionCount()) {
      throw RpcError.PERMISSION_NOT_GRANTED.exception();
    }
    return put(role.toBuilder().clearKeyPermission().addAllKeyPermission(remaining).build());
  }

  private Role role(String name) {
    Role role = state.roles().get(name);
    if (role == null) {
      throw RpcError.ROLE_NOT_FOUND.exception();
    }
    return role;
  }

  private ApplyResult put(Role role) {
    setRole(role.getName().toStringUtf8(), role);
    return changed();
  }

  private void setRole(String name, @Nullable Role role) {
    state = state.withRole(name, role);
    changedRoles.add(name);
  }

  // ---- results ----------------------------------------------------------------------------------

  private ApplyResult changed() {
    revision++;
    return done();
  }

  private ApplyResult done() {
    return new ApplyResult.AuthDone(kvRevision);
  }

  private ApplyResult names(Collection<String> names) {
    return new ApplyResult.Names(kvRevision, names);
  }

  /// Returns the permissions of `role`. For the role `root`, returns read and write permission for
  /// all keys, regardless of what is stored (AUTH-22).
  private ApplyResult permissions(Role role) {
    List<Permission> permissions =
        role.getName().toStringUtf8().equals(AuthState.ROOT)
            ? List.of(
                Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setRangeEnd(ZERO)
                    .build())
            : role.getKeyPermissionList();
    return new ApplyResult.RolePermissions(kvRevision, permissions);
  }
}
