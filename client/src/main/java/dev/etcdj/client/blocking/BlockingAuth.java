package dev.etcdj.client.blocking;

import dev.etcdj.client.auth.Auth;
import dev.etcdj.client.auth.AuthStatusResponse;
import dev.etcdj.client.auth.RoleListResponse;
import dev.etcdj.client.auth.RolePermission;
import dev.etcdj.client.auth.RoleResponse;
import dev.etcdj.client.auth.UserListResponse;
import dev.etcdj.client.auth.UserResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;

/// [Auth] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// client.blocking().auth().grantRole("billing", "reader");
/// ```
///
/// Thread: safe.
public final class BlockingAuth {
  private final Auth auth;

  BlockingAuth(Auth auth) {
    this.auth = auth;
  }

  /// Waits for [Auth#authenticate(String, String)].
  public String authenticate(String user, String password) throws InterruptedException {
    return Futures.await(auth.authenticate(user, password));
  }

  /// Waits for [Auth#status()].
  public AuthStatusResponse status() throws InterruptedException {
    return Futures.await(auth.status());
  }

  /// Waits for [Auth#enable()].
  public ResponseHeader enable() throws InterruptedException {
    return Futures.await(auth.enable());
  }

  /// Waits for [Auth#disable()].
  public ResponseHeader disable() throws InterruptedException {
    return Futures.await(auth.disable());
  }

  /// Waits for [Auth#addUser(String, String)].
  public ResponseHeader addUser(String name, String password) throws InterruptedException {
    return Futures.await(auth.addUser(name, password));
  }

  /// Waits for [Auth#addUserWithoutPassword(String)].
  public ResponseHeader addUserWithoutPassword(String name) throws InterruptedException {
    return Futures.await(auth.addUserWithoutPassword(name));
  }

  /// Waits for [Auth#deleteUser(String)].
  public ResponseHeader deleteUser(String name) throws InterruptedException {
    return Futures.await(auth.deleteUser(name));
  }

  /// Waits for [Auth#changePassword(String, String)].
  public ResponseHeader changePassword(String user, String password) throws InterruptedException {
    return Futures.await(auth.changePassword(user, password));
  }

  /// Waits for [Auth#user(String)].
  public UserResponse user(String name) throws InterruptedException {
    return Futures.await(auth.user(name));
  }

  /// Waits for [Auth#users()].
  public UserListResponse users() throws InterruptedException {
    return Futures.await(auth.users());
  }

  /// Waits for [Auth#grantRole(String, String)].
  public ResponseHeader grantRole(String user, String role) throws InterruptedException {
    return Futures.await(auth.grantRole(user, role));
  }

  /// Waits for [Auth#revokeRole(String, String)].
  public ResponseHeader revokeRole(String user, String role) throws InterruptedException {
    return Futures.await(auth.revokeRole(user, role));
  }

  /// Waits for [Auth#addRole(String)].
  public ResponseHeader addRole(String name) throws InterruptedException {
    return Futures.await(auth.addRole(name));
  }

  /// Waits for [Auth#deleteRole(String)].
  public ResponseHeader deleteRole(String name) throws InterruptedException {
    return Futures.await(auth.deleteRole(name));
  }

  /// Waits for [Auth#role(String)].
  public RoleResponse role(String name) throws InterruptedException {
    return Futures.await(auth.role(name));
  }

  /// Waits for [Auth#roles()].
  public RoleListResponse roles() throws InterruptedException {
    return Futures.await(auth.roles());
  }

  /// Waits for [Auth#grantPermission(String, RolePermission)].
  public ResponseHeader grantPermission(String role, RolePermission permission)
      throws InterruptedException {
    return Futures.await(auth.grantPermission(role, permission));
  }

  /// Waits for [Auth#revokePermission(String, KeyRange)].
  public ResponseHeader revokePermission(String role, KeyRange range) throws InterruptedException {
    return Futures.await(auth.revokePermission(role, range));
  }
}
