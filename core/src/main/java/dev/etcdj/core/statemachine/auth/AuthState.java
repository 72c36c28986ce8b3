package dev.etcdj.core.statemachine.auth;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// A snapshot of the users, the roles and whether authentication is enabled, as of one log index
/// (AUTH-1). [#refusal] makes all permission checks, both when a request arrives and when its log
/// entry is applied.
///
/// Immutable, except for a cache: a user's roles are looked up on first use. A changed state shares
/// the other users and roles with its predecessor.
public final class AuthState {
  /// The name of the root user, and of the role that has all permissions.
  public static final String ROOT = "root";

  /// Orders user and role names by their UTF-8 bytes.
  public static final Comparator<String> NAME_ORDER = PersistentMap::compare;

  /// The state of a new cluster, whose auth revision is 1 (AUTH-2).
  public static final AuthState INITIAL =
      new AuthState(false, 1, new PersistentMap<>(), new PersistentMap<>(), new Size(0, 0));

  /// The totals of all users and roles.
  ///
  /// @param items two for each user and role, and one for each role or permission that it holds
  /// @param bytes their serialized size
  public record Size(long items, long bytes) {
    private Size plus(int sign, @Nullable User user) {
      return user == null ? this : plus(sign, user.getRolesCount(), user);
    }

    private Size plus(int sign, @Nullable RoleRights rights) {
      return rights == null
          ? this
          : plus(sign, rights.role().getKeyPermissionCount(), rights.role());
    }

    private Size plus(long sign, int held, MessageLite row) {
      return new Size(items + sign * (2 + held), bytes + sign * row.getSerializedSize());
    }
  }

  private final boolean enabled;
  private final long revision;
  private final PersistentMap<User> users;
  private final PersistentMap<RoleRights> roles;
  private final Size size;
  private final Map<String, UserRights> rights = new ConcurrentHashMap<>();

  private AuthState(
      boolean enabled,
      long revision,
      PersistentMap<User> users,
      PersistentMap<RoleRights> roles,
      Size size) {
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
    this.size = size;
  }

  /// Returns a state with these users and roles.
  public static AuthState of(
      boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
    AuthState state = INITIAL.withStatus(enabled, revision);
    for (var user : users.entrySet()) {
      state = state.withUser(user.getKey(), user.getValue());
    }
    for (var role : roles.entrySet()) {
      state = state.withRole(role.getKey(), role.getValue());
    }
    return state;
  }

  /// Returns a state with the same users and roles.
  public AuthState withStatus(boolean isEnabled, long newRevision) {
    return new AuthState(isEnabled, newRevision, users, roles, size);
  }

  /// Returns a state in which the user is added or replaced, or deleted if `user` is null.
  public AuthState withUser(String name, @Nullable User user) {
    Size total = size.plus(-1, users.get(name)).plus(1, user);
    return new AuthState(enabled, revision, users.with(name, user), roles, total);
  }

  /// Returns a state in which the role is added or replaced, or deleted if `role` is null.
  public AuthState withRole(String name, @Nullable Role role) {
    RoleRights granted = role == null ? null : new RoleRights(role);
    Size total = size.plus(-1, roles.get(name)).plus(1, granted);
    return new AuthState(enabled, revision, users, roles.with(name, granted), total);
  }

  public Size size() {
    return size;
  }

  /// Whether authentication is enabled.
  public boolean enabled() {
    return enabled;
  }

  /// The auth revision, which increases with every change to users or roles.
  public long revision() {
    return revision;
  }

  /// All users, in [#NAME_ORDER].
  public Map<String, User> users() {
    return users;
  }

  /// All roles, in [#NAME_ORDER].
  public Map<String, Role> roles() {
    return Maps.transformValues(roles, RoleRights::role);
  }

  /// Returns the principal that this member uses for its own proposals, such as the revocation of
  /// an expired lease (AUTH-45). That is the user `root` if authentication is enabled, and
  /// otherwise [AuthInfo#NONE].
  public AuthInfo memberPrincipal() {
    return enabled ? new AuthInfo(ROOT, revision) : AuthInfo.NONE;
  }

  /// Whether `user` may lack a permission here that it had in `earlier`. It is false if neither the
  /// user's roles nor their permissions have changed.
  public boolean mayPermitLessThan(AuthState earlier, String user) {
    return enabled && !(earlier.enabled && Objects.equals(rightsOf(user), earlier.rightsOf(user)));
  }

  /// Checks whether `principal` has the permission `needed`. Returns the error for the client if
  /// not, or null if the request is allowed. Every request is allowed while authentication is
  /// disabled.
  public @Nullable EtcdException refusal(AuthInfo principal, Permission needed, LeaseKeys leases) {
    RpcError refusal = enabled ? check(principal, needed, leases) : null;
    return refusal == null ? null : refusal.exception();
  }

  private @Nullable RpcError check(AuthInfo principal, Permission needed, LeaseKeys leases) {
    return switch (needed) {
      case Permission.Nothing _ -> null;
      // Test the revision and not the user name. A client certificate without a common name gives
      // an empty user name, but still counts as authenticated (AUTH-43).
      case Permission.AnyUser _ -> principal.revision() == 0 ? RpcError.USER_EMPTY : null;
      case Permission.Root _ -> checkRoot(principal);
      case Permission.RootOrUser user ->
          principal.user().equals(user.name()) ? null : checkRoot(principal);
      case Permission.RootOrHolder holder ->
          hasRole(principal.user(), holder.role()) ? null : checkRoot(principal);
      case Permission.Read read -> checkKeys(principal, read.key(), read.end(), false);
      case Permission.Write write -> checkKeys(principal, write.key(), write.end(), true);
      case Permission.ReadLease lease -> checkLease(principal, lease.id(), leases, false);
      case Permission.WriteLease lease -> checkLease(principal, lease.id(), leases, true);
      case Permission.ReadAllLeases _ -> checkAllLeases(principal, leases);
      case Permission.All all -> checkAll(principal, all.parts(), leases);
    };
  }

  private @Nullable RpcError checkAll(
      AuthInfo principal, List<Permission> parts, LeaseKeys leases) {
    for (int i = 0; i < parts.size(); i++) {
      RpcError refusal = check(principal, parts.get(i), leases);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  /// Returns null if the user has the role `root`, and otherwise the error. The auth revision is
  /// not checked, so a user who was authenticated at an older auth revision still passes (AUTH-36).
  private @Nullable RpcError checkRoot(AuthInfo principal) {
    if (principal.user().isEmpty()) {
      return RpcError.USER_EMPTY;
    }
    UserRights granted = rightsOf(principal.user());
    if (granted == null) {
      return RpcError.USER_NOT_FOUND;
    }
    return granted.root() ? null : RpcError.PERMISSION_DENIED;
  }

  /// Whether the user exists and has the role.
  public boolean hasRole(String user, String role) {
    User found = users.get(user);
    return found != null && found.getRolesList().contains(role);
  }

  /// Returns null if the user may access the key range, and otherwise the error. The checks are in
  /// the same order as in etcd, because the order decides which error the client gets (AUTH-30).
  private @Nullable RpcError checkKeys(
      AuthInfo principal, ByteString key, ByteString end, boolean write) {
    if (principal.revision() == 0) {
      return RpcError.USER_EMPTY;
    }
    if (principal.revision() < revision) {
      return RpcError.AUTH_OLD_REVISION;
    }
    UserRights granted = rightsOf(principal.user());
    return granted != null && granted.covers(key, end, write) ? null : RpcError.PERMISSION_DENIED;
  }

  /// Checks one key of the lease in each granted interval, and skips the other keys of that
  /// interval. Each put on a lease and each keepalive gets this check, so it must not visit all
  /// keys.
  private @Nullable RpcError checkLease(
      AuthInfo principal, long lease, LeaseKeys leases, boolean write) {
    if (checkRoot(principal) == null) {
      return null;
    }
    ByteString key = leases.ceilingKey(lease, ByteString.EMPTY);
    while (key != null) {
      RpcError refusal = checkKeys(principal, key, ByteString.EMPTY, write);
      if (refusal != null) {
        return refusal;
      }
      UserRights granted = Objects.requireNonNull(rightsOf(principal.user()));
      ByteString end = granted.grantedUntil(key, ByteString.EMPTY, write);
      key = end == null ? null : leases.ceilingKey(lease, end);
    }
    return null;
  }

  private @Nullable RpcError checkAllLeases(AuthInfo principal, LeaseKeys leases) {
    if (checkRoot(principal) == null) {
      return null;
    }
    for (long lease : leases.ids()) {
      RpcError refusal = checkLease(principal, lease, leases, false);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  private @Nullable UserRights rightsOf(String name) {
    UserRights cached = rights.get(name);
    if (cached != null) {
      return cached;
    }
    User user = users.get(name);
    // Cache only users that exist, so that requests with unknown user names cannot grow the cache.
    return user == null ? null : rights.computeIfAbsent(name, _ -> UserRights.of(user, roles));
  }
}
