package dev.etcdj.server.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.integration.TestMember;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Guarantees that users work over the wire and across members. Source: auth.md. What every request
/// is answered is compared with etcd by the conformance suite.
class AuthServiceTest {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static void addUsers(TestMember member) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel());
    for (String user : List.of("root", "alice")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword("pw").build());
    }
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(ByteString.copyFromUtf8("a")))
                .build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("alice").setRole("r").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static String logIn(TestMember member, String user, String password) {
    return AuthGrpc.newBlockingStub(member.channel())
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  private static KVGrpc.KVBlockingStub kv(TestMember member, String token) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return KVGrpc.newBlockingStub(member.channel())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static RangeRequest range(String key) {
    return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private static void refused(RpcError why, Runnable call) {
    var e = assertThrows(StatusRuntimeException.class, call::run);
    assertEquals(why.text(), e.getStatus().getDescription());
  }

  /// AUTH-55: a token is good on every member, on one that lags as soon as it has caught up.
  @Test
  void aTokenIsGoodOnEveryMemberUntilThePasswordChanges() throws Exception {
    List<TestMember> members = TestMember.cluster(3);
    try {
      addUsers(members.getFirst());
      String token = logIn(members.getFirst(), "alice", "pw");
      for (TestMember member : members) {
        var _ = kv(member, token).put(put("a"));
        assertEquals(1, kv(member, token).range(range("a")).getCount());
        refused(RpcError.PERMISSION_DENIED, () -> kv(member, token).range(range("b")));
        refused(RpcError.PERMISSION_DENIED, () -> kv(member, token).put(put("b")));
        refused(
            RpcError.INVALID_AUTH_TOKEN,
            () -> kv(member, "rubbish").rangeStream(range("a")).forEachRemaining(_ -> {}));
        refused(
            RpcError.USER_EMPTY, () -> KVGrpc.newBlockingStub(member.channel()).range(range("a")));
      }
      refused(RpcError.AUTH_FAILED, () -> logIn(members.get(1), "alice", "wrong"));
      Metadata root = new Metadata();
      root.put(TOKEN, logIn(members.get(1), "root", "pw"));
      AuthGrpc.AuthBlockingStub auth =
          AuthGrpc.newBlockingStub(members.get(2).channel())
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(root));
      var _ =
          auth.userChangePassword(
              AuthUserChangePasswordRequest.newBuilder().setName("alice").setPassword("x").build());
      refused(RpcError.INVALID_AUTH_TOKEN, () -> kv(members.get(2), token).range(range("a")));
      assertTrue(logIn(members.getFirst(), "alice", "x").contains("."));
      var _ = auth.authDisable(AuthDisableRequest.getDefaultInstance());
      assertEquals(
          0, KVGrpc.newBlockingStub(members.get(2).channel()).range(range("b")).getCount());
    } finally {
      members.forEach(TestMember::close);
    }
  }

  /// A name is a key of bbolt in a snapshot, so one that is too long would fail every snapshot.
  @Test
  void refusesANameThatNoSnapshotCanHold() throws Exception {
    try (TestMember member = TestMember.alone()) {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel());
      List<Consumer<String>> adders =
          List.of(
              name -> {
                var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
              },
              name -> {
                var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).build());
              });
      String longest = "n".repeat(32_768);
      for (Consumer<String> add : adders) {
        add.accept(longest);
        var refusal = assertThrows(StatusRuntimeException.class, () -> add.accept(longest + "n"));
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, refusal.getStatus().getCode());
      }
      List<SnapshotResponse> chunks = new ArrayList<>();
      MaintenanceGrpc.newBlockingStub(member.channel())
          .withDeadlineAfter(1, TimeUnit.MINUTES)
          .snapshot(SnapshotRequest.getDefaultInstance())
          .forEachRemaining(chunks::add);
      assertEquals(0, chunks.getLast().getRemainingBytes());
    }
  }

  /// AUTH-45: nobody asks for it, and apply wants to know who did.
  @Test
  void leasesExpireWhileAuthenticationIsOn() throws Exception {
    try (TestMember member = TestMember.alone()) {
      long lease =
          LeaseGrpc.newBlockingStub(member.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(5).build())
              .getID();
      var _ =
          KVGrpc.newBlockingStub(member.channel())
              .put(put("a").toBuilder().setLease(lease).build());
      addUsers(member);
      KVGrpc.KVBlockingStub kv = kv(member, logIn(member, "alice", "pw"));
      assertEquals(1, kv.range(range("a")).getCount());
      TestMember.await(
          () -> {
            member.advance(TimeUnit.MILLISECONDS.toNanos(100));
            return kv.range(range("a")).getCount() == 0;
          });
    }
  }
}
