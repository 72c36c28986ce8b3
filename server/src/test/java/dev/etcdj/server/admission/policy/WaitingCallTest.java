package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.Backlog;
import dev.etcdj.server.admission.quota.QuotaFile;
import dev.etcdj.server.api.service.ServiceFixture;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a call that has waited for capacity is judged by the users, the roles and the state
/// of the member at the time when it goes on.
///
/// Method: the real pipeline, admission and tokens. `alice` may read "a" and write "b" to "d". Her
/// write waits for the window, and her read for the memory of its response.
class WaitingCallTest {
  private static final int VALUE_BYTES = 300_000;
  private static final RangeRequest GET =
      RangeRequest.newBuilder().setKey(key("a")).setSerializable(true).build();

  private final ServiceFixture member = new ServiceFixture();
  private final KvOperations.Put put = new KvOperations.Put(member.headers);
  private final KvOperations.Range range =
      new KvOperations.Range(member.machine.state, member.headers);
  private int authentications;
  private final Pipeline pipeline =
      member.pipeline(
          (call, waiting) -> {
            authentications++;
            return member.authenticator.authenticate(call, waiting);
          });
  private String alice;
  private String root;

  @BeforeEach
  void start() {
    member.commit(InternalRaftRequest.newBuilder().setPut(value("a", VALUE_BYTES)).build());
    member.enableAuth();
    alice = member.logIn("alice");
    root = member.logIn("root");
    fillTheWindow();
  }

  @Test
  void aWriteSucceedsIfAnotherUserIsAdded() {
    TestClient.Exchange write = writeThatWaits(this::addUser);
    assertEquals("", write.error);
    assertNotNull(write.response);
    assertTrue(exists("b/waits"));
  }

  @Test
  void aWriteIsRefusedIfItsPermissionIsRevoked() {
    assertRefused(RpcError.PERMISSION_DENIED, writeThatWaits(this::revokeRole));
    assertFalse(exists("b/waits"));
  }

  @Test
  void aWriteIsRefusedIfItsTokenIsRevoked() {
    assertRefused(RpcError.INVALID_AUTH_TOKEN, writeThatWaits(this::changePassword));
    assertFalse(exists("b/waits"));
  }

  @Test
  void aReadSucceedsIfAnotherUserIsAdded() throws Exception {
    TestClient.Exchange read = readThatWaits(this::addUser);
    assertEquals("", read.error);
    assertEquals(VALUE_BYTES, RangeResponse.parseFrom(read.response).getKvs(0).getValue().size());
  }

  @Test
  void aReadIsRefusedIfItsPermissionIsRevoked() {
    assertRefused(RpcError.PERMISSION_DENIED, readThatWaits(this::revokeRole));
  }

  @Test
  void aReadIsRefusedIfItsTokenIsRevoked() {
    assertRefused(RpcError.INVALID_AUTH_TOKEN, readThatWaits(this::changePassword));
  }

  /// The quotas skip a write that apply will deny, and a stale principal looks like such a write.
  @Test
  void aPrefixQuotaAppliesIfAnotherUserIsAdded() {
    limitToTwoKeys();
    assertOverQuota(writeThatWaits(this::addUser));
    assertFalse(exists("b/waits"));
  }

  @Test
  void aPrefixQuotaAppliesIfThePermissionIsGrantedDuringTheWait() {
    limitToTwoKeys();
    revokeRole();
    var grant = AuthUserGrantRoleRequest.newBuilder().setUser("alice").setRole("r");
    assertOverQuota(writeThatWaits(() -> asRoot(request -> request.setAuthUserGrantRole(grant))));
    assertFalse(exists("b/waits"));
  }

  @Test
  void aCallIsNotAuthenticatedAgainIfUsersAndRolesAreUnchanged() {
    assertNotNull(writeThatWaits(() -> authentications = 0).response);
    assertEquals(0, authentications);
    assertNotNull(readThatWaits(() -> authentications = 0).response);
    assertEquals(0, authentications);
  }

  /// A client tries another member after this error, but not after that of the quota.
  @Test
  void aMemberThatStopsSaysSoBeforeItChecksTheQuota() {
    limitToTwoKeys();
    assertRefused(RpcError.STOPPED, writeThatWaits(member.machine.proposer::refuseNew));
  }

  @Test
  void aWriteWaitsForMemoryAfterTheWindow() {
    assertWaits(writeThatLacksMemoryToo(() -> {}));
  }

  @Test
  void aWriteDoesNotGoOnToWaitForMemoryIfTheMemberStops() {
    assertRefused(RpcError.STOPPED, writeThatLacksMemoryToo(member.machine.proposer::refuseNew));
  }

  @Test
  void aWriteDoesNotGoOnToWaitForMemoryIfItsTokenIsRevoked() {
    assertRefused(RpcError.INVALID_AUTH_TOKEN, writeThatLacksMemoryToo(this::changePassword));
  }

  /// Two writes whose events are not sent fill the share that alice has of the window.
  private void fillTheWindow() {
    long revision = member.machine.kv.revision() + 1;
    member.admission.window().report(2, List.of(new Backlog(key("b/"), revision, 10_000)));
    assertNotNull(call(alice, put, value("b/1", 200)).response);
    assertNotNull(call(alice, put, value("b/2", 200)).response);
  }

  private TestClient.Exchange writeThatWaits(Runnable meanwhile) {
    return writeThatWaits(value("b/waits", 1), meanwhile);
  }

  private TestClient.Exchange writeThatLacksMemoryToo(Runnable meanwhile) {
    var header =
        RequestHeader.newBuilder()
            .setUsername("root")
            .setAuthRevision(member.now("root").revision());
    var large = value("b/waits", VALUE_BYTES);
    member.commit(InternalRaftRequest.newBuilder().setHeader(header).setPut(large).build());
    // The client reads no response.
    while (member.admission.responses().waiting() == 0) {
      call(root, range, GET);
    }
    return writeThatWaits(value("b/waits", 1).toBuilder().setPrevKv(true).build(), meanwhile);
  }

  private TestClient.Exchange writeThatWaits(PutRequest request, Runnable meanwhile) {
    TestClient.Exchange write = call(alice, put, request);
    meanwhile.run();
    assertWaits(write);

    member.admission.window().report(2, List.of());
    member.machine.run();
    assertEquals(0, member.admission.window().outstanding());
    return write;
  }

  private TestClient.Exchange readThatWaits(Runnable meanwhile) {
    List<TestClient.Exchange> unread = List.of(call(root, range, GET), call(root, range, GET));
    TestClient.Exchange read = call(alice, range, GET);
    meanwhile.run();
    assertWaits(read);

    unread.forEach(TestClient.Exchange::close);
    read.close();
    assertEquals(0, member.admission.responses().usedBytes());
    return read;
  }

  private <Q extends MessageLite> TestClient.Exchange call(
      String token, UnaryOperation<Q> operation, Q request) {
    TestClient client = ServiceFixture.connect(pipeline);
    client.caller = new Caller(token, null, null);
    TestClient.Exchange exchange = client.call(operation, request);
    member.machine.run();
    return exchange;
  }

  private void addUser() {
    var bob = AuthUserAddRequest.newBuilder().setName("bob").setHashedPassword("JA==");
    asRoot(request -> request.setAuthUserAdd(bob));
  }

  private void revokeRole() {
    var revoke = AuthUserRevokeRoleRequest.newBuilder().setName("alice").setRole("r");
    asRoot(request -> request.setAuthUserRevokeRole(revoke));
  }

  /// A new password ends the user's tokens.
  private void changePassword() {
    var change =
        AuthUserChangePasswordRequest.newBuilder().setName("alice").setHashedPassword("JQ==");
    asRoot(request -> request.setAuthUserChangePassword(change));
  }

  private void asRoot(UnaryOperator<InternalRaftRequest.Builder> change) {
    long before = member.now("root").revision();
    var header = RequestHeader.newBuilder().setUsername("root").setAuthRevision(before);
    member.commit(change.apply(InternalRaftRequest.newBuilder().setHeader(header)).build());
    assertEquals(before + 1, member.now("root").revision());
  }

  private void limitToTwoKeys() {
    member.quotas.setLimits(
        List.of(new QuotaFile.Limit(key("b/"), QuotaFile.Resource.KEYS, 2, true)));
  }

  private static void assertWaits(TestClient.Exchange call) {
    assertEquals("", call.error);
    assertNull(call.response);
  }

  private static void assertRefused(RpcError expected, TestClient.Exchange call) {
    assertEquals(expected.text(), call.error);
    assertNull(call.response);
  }

  private static void assertOverQuota(TestClient.Exchange call) {
    assertTrue(call.error.startsWith("etcdserver: prefix quota exceeded"), call.error);
  }

  private boolean exists(String key) {
    return member.machine.kv.range(RangeQuery.of(key(key), ByteString.EMPTY)).count() == 1;
  }

  private static PutRequest value(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(key(key))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static ByteString key(String key) {
    return ByteString.copyFromUtf8(key);
  }
}
