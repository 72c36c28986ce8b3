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

/// Users, roles, and whether they count, as the log has left them at one point (AUTH-1). Decides
/// who may do what, [#refusal], for every way in and again at apply; nobody else does.
///
/// Immutable, but for the rights of users, which are put together when somebody first asks for
/// them and kept as long as this state stands.
public final class AuthState {
  /// Name of the user and of the role that may do everything.
  public static final String ROOT = "root";

  /// Of a cluster that never had users (AUTH-2).
  public static final AuthState INITIAL = new AuthState(false, 1, Map.of(), Map.of());

  private final boolean enabled;
  private final long revision;
  private final Map<String, User> users;
  private final Map<String, Role> roles;
  private final Map<String, UserRights> rights = new ConcurrentHashMap<>();

  /// The maps are given away and must not be changed any more.
  public AuthState(
      boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
  }

  /// Whether anybody is asked who he is.
  public boolean enabled() {
    return enabled;
  }

  /// Grows with every change of users and roles.
  public long revision() {
    return revision;
  }

  /// All users by name. Read only.
  public Map<String, User> users() {
    return users;
  }

  /// All roles by name. Read only.
  public Map<String, Role> roles() {
    return roles;
  }

  /// Who the member itself is when it proposes what needs permission (AUTH-45).
  public AuthInfo member() {
    return enabled ? new AuthInfo(ROOT, revision) : AuthInfo.NONE;
  }

  /// Why `who` may not do what takes `needed`, or null when he may.
  public @Nullable EtcdException refusal(AuthInfo who, Permission needed, LeaseKeys leases) {
    RpcError refusal = enabled ? check(who, needed, leases) : null;
    return refusal == null ? null : refusal.exception();
  }

  private @Nullable RpcError check(AuthInfo who, Permission needed, LeaseKeys leases) {
    return switch (needed) {
      case Permission.Nothing _ -> null;
      // A certificate without a name is somebody too (AUTH-43).
      case Permission.AnyUser _ -> who.revision() == 0 ? RpcError.USER_EMPTY : null;
      case Permission.Root _ -> checkRoot(who);
      case Permission.RootOrUser user -> who.user().equals(user.name()) ? null : checkRoot(who);
      case Permission.RootOrHolder holder ->
          holds(who.user(), holder.role()) ? null : checkRoot(who);
      case Permission.Read read -> checkKeys(who, read.key(), read.end(), false);
      case Permission.Write write -> checkKeys(who, write.key(), write.end(), true);
      case Permission.ReadLease lease -> checkLease(who, lease.id(), leases, false);
      case Permission.WriteLease lease -> checkLease(who, lease.id(), leases, true);
      case Permission.ReadAllLeases _ -> checkAllLeases(who, leases);
      case Permission.All all -> checkAll(who, all.parts(), leases);
    };
  }

  private @Nullable RpcError checkAll(AuthInfo who, List<Permission> parts, LeaseKeys leases) {
    for (int i = 0; i < parts.size(); i++) {
      RpcError refusal = check(who, parts.get(i), leases);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  /// AUTH-36: whoever was recognised longer ago may still hold the role.
  private @Nullable RpcError checkRoot(AuthInfo who) {
    if (who.user().isEmpty()) {
      return RpcError.USER_EMPTY;
    }
    UserRights his = rightsOf(who.user());
    if (his == null) {
      return RpcError.USER_NOT_FOUND;
    }
    return his.root() ? null : RpcError.PERMISSION_DENIED;
  }

  /// Whether the user exists and has the role.
  public boolean holds(String user, String role) {
    User found = users.get(user);
    return found != null && found.getRolesList().contains(role);
  }

  /// AUTH-30.
  private @Nullable RpcError checkKeys(
      AuthInfo who, ByteString key, ByteString end, boolean write) {
    if (who.revision() == 0) {
      return RpcError.USER_EMPTY;
    }
    if (who.revision() < revision) {
      return RpcError.AUTH_OLD_REVISION;
    }
    UserRights his = rightsOf(who.user());
    boolean may = his != null && (his.root() || (write ? his.write() : his.read()).cover(key, end));
    return may ? null : RpcError.PERMISSION_DENIED;
  }

  private @Nullable RpcError checkLease(AuthInfo who, long lease, LeaseKeys leases, boolean write) {
    if (checkRoot(who) == null) {
      return null;
    }
    for (ByteString key : leases.keys(lease)) {
      RpcError refusal = checkKeys(who, key, ByteString.EMPTY, write);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  private @Nullable RpcError checkAllLeases(AuthInfo who, LeaseKeys leases) {
    if (checkRoot(who) == null) {
      return null;
    }
    for (long lease : leases.ids()) {
      RpcError refusal = checkLease(who, lease, leases, false);
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  private @Nullable UserRights rightsOf(String name) {
    UserRights known = rights.get(name);
    if (known != null) {
      return known;
    }
    User user = users.get(name);
    // Only for users that exist, so that there are no more rights than users.
    return user == null ? null : rights.computeIfAbsent(name, _ -> UserRights.of(user, roles));
  }
}
