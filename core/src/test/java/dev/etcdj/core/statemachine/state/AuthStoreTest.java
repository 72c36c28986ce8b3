package dev.etcdj.core.statemachine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.auth.Permission.Read;
import dev.etcdj.core.statemachine.auth.Permission.Write;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.authpb.Permission;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees how users and roles change and how they are stored. Expectation: the rows are those
/// that etcd 3.7.1 stored for the same requests; the rest is auth.md AUTH-1..27. What requests come
/// to on the wire is compared with etcd by the conformance suite.
class AuthStoreTest {
  private static final ByteString HASH =
      ByteString.copyFromUtf8("$2a$04$Rx5wVE4ek0bnYuVMhDQRn.eWFHdosaVCK9BB/NHfSum8YM1OBIA9O");
  private static final AuthInfo ROOT = new AuthInfo("root", 1);

  private final Machine machine = new Machine().bootstrap();
  private final CommandExecutor executor = new CommandExecutor(machine.state);
  private final List<String> told = new ArrayList<>();
  private long index = 100;

  @BeforeEach
  void listen() {
    machine
        .state
        .auth()
        .listen(
            new AuthListener() {
              @Override
              public void loggedIn(String user, String token) {
                told.add(user + " has " + token);
              }

              @Override
              public void loggedOut(String user) {
                told.add(user + " is out");
              }

              @Override
              public void allLoggedOut() {
                told.add("all are out");
              }
            });
  }

  private String execute(AuthCommand command) {
    ApplyResult result = executor.execute(new Command.Auth(command), ROOT, ++index, 1);
    return result instanceof ApplyResult.Refused refused ? refused.error().text() : "";
  }

  private void enable() {
    execute(new AuthCommand.UserAdd("root", HASH, false));
    execute(new AuthCommand.UserGrantRole("root", "root"));
    assertEquals("", execute(new AuthCommand.Enable()));
  }

  private static Permission permission(Permission.Type type, String key, String end) {
    return Permission.newBuilder()
        .setPermType(type)
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end))
        .build();
  }

  private String rows(Bucket bucket) {
    StringBuilder rows = new StringBuilder();
    try (ReadView view = machine.backend.read()) {
      NamedRows.forEach(
          view,
          bucket,
          (name, row) ->
              rows.append(name.toStringUtf8())
                  .append(' ')
                  .append(HexFormat.of().formatHex(row))
                  .append('\n'));
    }
    return rows.toString();
  }

  /// Protobuf's enums are open, and etcd stores any number (AUTH-24).
  @Test
  void aPermissionOfAnUnknownTypeIsStoredAndGrantsNothing() {
    Permission known = permission(Permission.Type.READWRITE, "a", "");
    Permission unknown = known.toBuilder().setPermTypeValue(7).build();
    execute(new AuthCommand.RoleAdd("r"));
    execute(new AuthCommand.UserAdd("alice", HASH, false));
    execute(new AuthCommand.UserGrantRole("alice", "r"));
    execute(new AuthCommand.RoleGrantPermission("r", known));

    assertEquals("", execute(new AuthCommand.RoleGrantPermission("r", unknown)));

    enable();
    AuthState auth = machine.state.auth().current();
    assertEquals(List.of(unknown), auth.roles().get("r").getKeyPermissionList());
    AuthInfo alice = new AuthInfo("alice", auth.revision());
    for (var needed :
        List.of(
            new Read(known.getKey(), ByteString.EMPTY),
            new Write(known.getKey(), ByteString.EMPTY))) {
      assertEquals(
          "etcdserver: permission denied", auth.refusal(alice, needed, machine.leases).text());
    }
  }

  @Test
  void rowsAreEtcds() {
    execute(new AuthCommand.RoleAdd("reader"));
    execute(
        new AuthCommand.RoleGrantPermission(
            "reader", permission(Permission.Type.READWRITE, "a", "c")));
    execute(new AuthCommand.RoleAdd("single"));
    execute(
        new AuthCommand.RoleGrantPermission("single", permission(Permission.Type.READ, "a", "")));
    enable();
    assertEquals(
        """
        reader 0a06726561646572120808021201611a0163
        single 0a0673696e676c651203120161
        """,
        rows(Bucket.AUTH_ROLES));
    assertEquals(
        """
        root 0a04726f6f74123c2432612430342452783577564534656b30626e5975564d684451526e2e65574648646f736156434b3942422f4e486653756d38594d314f424941394f1a04726f6f742200
        """,
        rows(Bucket.AUTH_USERS));
    try (ReadView view = machine.backend.read()) {
      assertEquals(1, view.get(Bucket.AUTH, RowKeys.authEnabled())[0]);
      assertEquals(7, RowKeys.authRevision(view.get(Bucket.AUTH, RowKeys.authRevision())));
    }
  }

  @Test
  void whatIsStoredIsLoadedAgain() {
    String longName = "n".repeat(2_000);
    execute(new AuthCommand.RoleAdd(longName));
    execute(new AuthCommand.UserAdd(longName, HASH, false));
    execute(new AuthCommand.UserGrantRole(longName, longName));
    enable();
    AuthState before = machine.state.auth().current();
    machine.state.kv().close();
    var _ = machine.state.load();
    AuthState after = machine.state.auth().current();
    assertEquals(before.users(), after.users());
    assertEquals(before.roles(), after.roles());
    assertEquals(before.revision(), after.revision());
    assertTrue(after.enabled());
    assertEquals("all are out", told.getLast());
    execute(new AuthCommand.RoleDelete(longName));
    execute(new AuthCommand.UserDelete(longName));
    assertEquals("", rows(Bucket.AUTH_ROLES));
    assertEquals(List.of("root"), List.copyOf(machine.state.auth().current().users().keySet()));
  }

  /// AUTH-55: the token carries the index of its entry.
  @Test
  void loginsComeAndGo() {
    enable();
    execute(new AuthCommand.UserAdd("alice", HASH, false));
    execute(new AuthCommand.Authenticate("alice", "letters"));
    execute(new AuthCommand.Authenticate("alice", ""));
    execute(new AuthCommand.UserGrantRole("alice", "root"));
    execute(new AuthCommand.UserChangePassword("alice", HASH));
    execute(new AuthCommand.UserDelete("alice"));
    execute(new AuthCommand.Disable());
    assertEquals(
        List.of("alice has letters." + (index - 5), "alice is out", "alice is out", "all are out"),
        told);
  }

  @Test
  void aRefusalChangesNothing() {
    enable();
    AuthState before = machine.state.auth().current();
    String rows = rows(Bucket.AUTH_USERS);
    for (AuthCommand refused :
        List.of(
            new AuthCommand.UserDelete("root"),
            new AuthCommand.UserRevokeRole("root", "root"),
            new AuthCommand.UserGrantRole("root", "none"),
            new AuthCommand.UserAdd("root", HASH, false),
            new AuthCommand.UserAdd("other", null, false),
            new AuthCommand.RoleGrantPermission("none", null))) {
      assertTrue(
          execute(refused).startsWith("etcdserver: ") || execute(refused).startsWith("auth"));
      assertEquals(before, machine.state.auth().current());
    }
    assertEquals(rows, rows(Bucket.AUTH_USERS));
    assertEquals(List.of(), told);
  }
}
