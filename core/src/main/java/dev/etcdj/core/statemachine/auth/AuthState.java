package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// A snapshot of the users, the roles and whether authentication is enabled, as of one log index
/// (AUTH-1). [#refusal] makes all permission checks, both when a request arrives and when its log
/// entry is applied.
///
/// Immutable, except for a cache: the combined permissions of a user's roles are computed on first
/// use, and are kept for the lifetime of this object.
public final class AuthState {
  /// The name of the root user, and of the role that has all permissions.
  public static final String ROOT = "root";

  /// The state of a new cluster, whose auth revision is 1 (AUTH-2).
  public static final AuthState INITIAL = new AuthState(false, 1, Map.of(), Map.of());

  private final boolean enabled;
  private final long revision;
  private final Map<String, User> users;
  private final Map<String, Role> roles;
  private final Map<String, UserRights> rights = new ConcurrentHashMap<>();

  /// Keeps `users` and `roles` without copying them, so the caller must not modify these maps
  /// afterwards.
  public AuthState(
      boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
  }

  /// Whether authentication is enabled.
  public boolean enabled() {
    return enabled;
  }

  /// The auth revision, which increases with every change to users or roles.
  public long revision() {
    return revision;
  }

  /// All users by name. The caller must not modify the map.
  public Map<String, User> users() {
    return users;
  }

  /// All roles by name. The caller must not modify the map.
  public Map<String, Role> roles() {
    return roles;
  }

  /// Returns the principal that this member uses for its own proposals, such as the revocation of
  /// an expired lease (AUTH-45). That is the user `root` if authentication is enabled, and
  /// otherwise [AuthInfo#NONE].
  public AuthInfo memberPrincipal() {
    return enabled ? new AuthInfo(ROOT, revision) : AuthInfo.NONE;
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
    boolean allowed =
        granted != null
            && (granted.root() || (write ? granted.write() : granted.read()).covers(key, end));
    return allowed ? null : RpcError.PERMISSION_DENIED;
  }

  private @Nullable RpcError checkLease(
      AuthInfo principal, long lease, LeaseKeys leases, boolean write) {
    if (checkRoot(principal) == null) {
      return null;
    }
    for (ByteString key : leases.keys(lease)) {
      RpcError refusal = checkKeys(principal, key, ByteString.EMPTY, write);
      if (refusal != null) {
        return refusal;
      }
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
