package dev.etcdj.server.authfile;

import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_ENABLE_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_ROLE_ADD_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_ROLE_DELETE_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_USER_ADD_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_USER_DELETE_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_USER_GRANT_ROLE_FIELD_NUMBER;
import static dev.etcdj.proto.etcdserverpb.InternalRaftRequest.AUTH_USER_REVOKE_ROLE_FIELD_NUMBER;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.login.Passwords;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.wire.AuthCommands;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.Role;
import dev.etcdj.proto.authpb.User;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the users and roles that an [AuthFile] names equal to it, deletes those that have left
/// it, and then enables authentication. It proposes only what differs, because each change makes
/// clients log in again. It blocks for each change.
final class AuthFileChanges {
  private static final Logger LOG = LoggerFactory.getLogger(AuthFileChanges.class);

  /// Proposes a request, and returns once this member has applied it.
  @FunctionalInterface
  interface Log {
    /// @param field the request's field in `InternalRaftRequest`
    /// @throws dev.etcdj.proto.status.EtcdException if it is refused or times out
    void apply(int field, MessageLite request) throws InterruptedException;
  }

  private final Supplier<AuthState> state;
  private final Passwords passwords;
  private final Log log;

  AuthFileChanges(Supplier<AuthState> state, int bcryptCost, Consumer<byte[]> random, Log log) {
    this.state = state;
    // Hashes on the calling thread, so that a flood of logins cannot hold it up.
    this.passwords = new Passwords(bcryptCost, Runnable::run, random);
    this.log = log;
  }

  /// @throws dev.etcdj.proto.status.EtcdException if a change fails, also because another member
  ///     has just made it; another call continues from there
  void apply(AuthFile file) throws InterruptedException {
    // A name is recorded before it is added and until it is deleted, so a crash forgets none.
    List<Permission> names = DeclaredNames.of(file);
    deleteDepartedUsers(file);
    if (!names.isEmpty()) {
      grantMissing(DeclaredNames.ROLE, names);
    }
    // A watch ends as soon as its permission is gone, so what replaces a permission comes first.
    for (var role : file.roles().entrySet()) {
      grantMissing(role.getKey(), role.getValue());
    }
    for (var role : file.roles().entrySet()) {
      revokeOthers(role.getKey(), role.getValue());
    }
    for (var user : file.users().entrySet()) {
      applyPassword(user.getKey(), user.getValue().password());
      applyGrants(user.getKey(), user.getValue());
    }
    deleteDepartedRoles(file);
    revokeOthers(DeclaredNames.ROLE, names);
    if (!state.get().enabled()) {
      log.apply(AUTH_ENABLE_FIELD_NUMBER, AuthEnableRequest.getDefaultInstance());
    }
  }

  private void deleteDepartedUsers(AuthFile file) throws InterruptedException {
    List<Permission> record = permissionsOf(DeclaredNames.ROLE);
    for (String name :
        DeclaredNames.departed(record, DeclaredNames.USER_PREFIX, file.users().keySet())) {
      if (state.get().users().containsKey(name)) {
        deleteUser(name);
      }
    }
  }

  private void deleteDepartedRoles(AuthFile file) throws InterruptedException {
    List<Permission> record = permissionsOf(DeclaredNames.ROLE);
    for (String name :
        DeclaredNames.departed(record, DeclaredNames.ROLE_PREFIX, file.roles().keySet())) {
      if (state.get().roles().containsKey(name)) {
        log.apply(
            AUTH_ROLE_DELETE_FIELD_NUMBER,
            AuthRoleDeleteRequest.newBuilder().setRole(name).build());
      }
    }
  }

  private void deleteUser(String name) throws InterruptedException {
    log.apply(
        AUTH_USER_DELETE_FIELD_NUMBER, AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  private void grantMissing(String name, List<Permission> wanted) throws InterruptedException {
    if (!state.get().roles().containsKey(name)) {
      log.apply(AUTH_ROLE_ADD_FIELD_NUMBER, AuthRoleAddRequest.newBuilder().setName(name).build());
    }
    for (Permission permission : wanted) {
      if (!permissionsOf(name).contains(permission)) {
        log.apply(
            AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER,
            AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission).build());
      }
    }
  }

  private void revokeOthers(String name, List<Permission> wanted) throws InterruptedException {
    for (Permission held : permissionsOf(name)) {
      if (!wanted.contains(held)) {
        log.apply(
            AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER,
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(name)
                .setKey(held.getKey())
                .setRangeEnd(held.getRangeEnd())
                .build());
        // A grant may have added a second entry for this range, which the revocation has taken too.
        grantMissing(name, wanted);
      }
    }
  }

  private List<Permission> permissionsOf(String role) {
    return state.get().roles().getOrDefault(role, Role.getDefaultInstance()).getKeyPermissionList();
  }

  private void applyPassword(String name, @Nullable String password) throws InterruptedException {
    User user = state.get().users().get(name);
    if (user == null) {
      // No password matches an empty hash. With `no_password` the user could never get one.
      AuthUserAddRequest add = AuthUserAddRequest.newBuilder().setName(name).build();
      log.apply(AUTH_USER_ADD_FIELD_NUMBER, AuthCommands.withHash(add, hash(password)));
    } else if (password != null && user.getOptions().getNoPassword()) {
      // Such a user ignores a new password (AUTH-15).
      if (name.equals(AuthState.ROOT) && state.get().enabled()) {
        LOG.atWarn()
            .addKeyValue("remedy", "run `etcdctl-j auth disable`, and restart this member")
            .log("root was created with --no-password, and cannot get one while auth is enabled");
      } else {
        deleteUser(name);
        applyPassword(name, password);
      }
    } else if (!hasPassword(name, user, password)) {
      AuthUserChangePasswordRequest change =
          AuthUserChangePasswordRequest.newBuilder().setName(name).build();
      log.apply(
          AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER, AuthCommands.withHash(change, hash(password)));
    }
  }

  private void applyGrants(String name, AuthFile.Account account) throws InterruptedException {
    List<String> held =
        state.get().users().getOrDefault(name, User.getDefaultInstance()).getRolesList();
    for (String role : account.roles()) {
      if (!held.contains(role)) {
        log.apply(
            AUTH_USER_GRANT_ROLE_FIELD_NUMBER,
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
      }
    }
    for (String role : held) {
      if (!account.roles().contains(role)) {
        log.apply(
            AUTH_USER_REVOKE_ROLE_FIELD_NUMBER,
            AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(role).build());
      }
    }
  }

  private String hash(@Nullable String password) {
    if (password == null) {
      return "";
    }
    CompletableFuture<String> hash = new CompletableFuture<>();
    passwords.hash(password, hash::complete);
    return hash.join();
  }

  private boolean hasPassword(String name, User user, @Nullable String password) {
    if (password == null) {
      return user.getPassword().isEmpty();
    }
    CompletableFuture<Passwords.Outcome> outcome = new CompletableFuture<>();
    passwords.check(name, user.getPassword(), password, outcome::complete);
    return outcome.join() == Passwords.Outcome.RIGHT;
  }
}
