package dev.etcdj.server.api.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.service.kv.KvOperations;
import dev.etcdj.server.api.service.lease.LeaseOperations;
import dev.etcdj.server.api.service.maintenance.Downgrade;
import dev.etcdj.server.api.service.maintenance.MaintenanceOperations;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: every request is authenticated and authorised, in the place that etcd's order of
/// errors gives these stages. Method: a real member with users, and a test that says who calls.
/// Source: kv.md KV-20, KV-50; auth.md AUTH-56, AUTH-78.
class PipelineTest {
  private final List<String> stages = new ArrayList<>();
  private @Nullable ReadCallback waiting;
  private boolean known = true;
  private final ServiceFixture member = new ServiceFixture();
  private Pipeline pipeline;
  private KvOperations.Range range;

  @BeforeEach
  void start() throws Exception {
    member.enableAuth();
    pipeline =
        member.pipeline(
            (call, callback) -> {
              stages.add("authenticate " + call.caller().token());
              waiting = callback;
              return known ? member.now("alice") : null;
            });
    range = new KvOperations.Range(member.context);
  }

  private TestClient client() {
    TestClient client = new TestClient(pipeline);
    client.caller = new Caller("secret", null, null);
    return client;
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setSerializable(true)
        .build();
  }

  @Test
  void aReadIsAuthenticatedThenAuthorisedThenAnswered() {
    assertNotNull(client().call(range, get("a")).response);
    assertEquals(List.of("authenticate secret"), stages);
  }

  @Test
  void aRefusalIsTheAnswer() {
    TestClient.Exchange call = client().call(range, get("b"));
    assertEquals(RpcError.PERMISSION_DENIED.text(), call.error);
    assertNull(call.response);
  }

  @Test
  void anInvalidRequestIsRefusedBeforeAnybodyIsAsked() {
    assertEquals(RpcError.EMPTY_KEY.text(), client().call(range, get("")).error);
    assertEquals(List.of(), stages);
  }

  /// Who may not do something is not told what is wrong with his request.
  @Test
  void someRequestsAreLookedAtAfterTheirCaller() {
    DowngradeRequest downgrade = DowngradeRequest.newBuilder().setVersion("rubbish").build();
    AlarmRequest alarm = AlarmRequest.newBuilder().setActionValue(7).build();
    assertEquals(
        List.of(RpcError.PERMISSION_DENIED.text()),
        errors(new Downgrade(member.context), downgrade));
    assertEquals(
        List.of(RpcError.PERMISSION_DENIED.text()),
        errors(new MaintenanceOperations.Alarm(member.context), alarm));
  }

  /// A crowd of them filled the heap, although each came in a few kilobytes.
  @Test
  void transactionsOfManyOperationsCountAgainstThePool() {
    var txn = new KvOperations.Txn(member.context);
    TxnRequest many = reads(100);
    TestClient.Exchange first = client().call(txn, many);
    assertEquals("", first.error);
    // Each takes 56 KB, so that 65 fill seven eighths of the pool.
    for (int i = 1; i < 65; i++) {
      assertEquals("", client().call(txn, many).error);
    }
    assertEquals(List.of(RpcError.REQUEST_TOO_MANY_REQUESTS.text()), errors(txn, many));
    assertEquals(List.of(), errors(txn, reads(4)), "a small one");
    assertEquals(1, member.admission.refusedTotal(RefusalReason.REQUEST_MEMORY));
    first.close();
    assertEquals(List.of(), errors(txn, many));
  }

  private static TxnRequest reads(int count) {
    RequestOp read =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
            .build();
    return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(count, read)).build();
  }

  private <Q extends MessageLite> List<String> errors(UnaryOperation<Q> operation, Q request) {
    TestClient.Exchange call = client().call(operation, request);
    member.machine.run();
    return call.error.isEmpty() ? List.of() : List.of(call.error);
  }

  /// LEASE-60: a signed token does not follow when users change.
  @Test
  void whoWasKnownLongerAgoMayAskForALeaseButNotForItsKeys() {
    member.commit(
        InternalRaftRequest.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(100))
            .build());
    member.commit(
        InternalRaftRequest.newBuilder()
            .setHeader(RequestHeader.newBuilder().setUsername("root").setAuthRevision(99))
            .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("b")).setLease(1))
            .build());
    pipeline = member.pipeline((_, _) -> new AuthInfo("alice", 1));
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(1).build();
    LeaseOperations.TimeToLive operation = new LeaseOperations.TimeToLive(member.context);
    assertEquals(List.of(), errors(operation, request));
    assertEquals(
        List.of(RpcError.AUTH_OLD_REVISION.text()),
        errors(operation, request.toBuilder().setKeys(true).build()));
  }

  /// AUTH-56: a member that lags behind does not know a token yet.
  @Test
  void aCallerWhoCannotBeRecognisedYetWaits() {
    known = false;
    TestClient.Exchange call = client().call(range, get("a"));
    assertEquals(List.of("authenticate secret"), stages);
    assertNull(call.response);

    known = true;
    waiting.ready();
    assertEquals(List.of("authenticate secret", "authenticate secret"), stages);
    assertNotNull(call.response);
  }

  @Test
  void nobodyIsAskedWhileAuthenticationIsOff() {
    member.commit(
        InternalRaftRequest.newBuilder()
            .setHeader(RequestHeader.newBuilder().setUsername("root"))
            .setAuthDisable(AuthDisableRequest.getDefaultInstance())
            .build());
    assertNotNull(client().call(range, get("b")).response);
    assertEquals(List.of(), stages);
  }

  /// The clients of a leader that was killed reconnect during the election.
  @Test
  void aStreamThatRequiresALeaderIsAcceptedForOneElectionTimeoutWithoutOne() {
    member.raft.follow(0, 2);
    assertEquals(List.of(RpcError.NO_LEADER.text()), errorsOfWatchThatRequiresLeader());

    member.raft.follow(7, 2);
    member.machine.history.changed(member.raft.view());
    member.raft.follow(0, 2);
    member.machine.history.changed(member.raft.view());
    member.machine.advance(Machine.SECOND - 1);
    assertEquals(List.of(), errorsOfWatchThatRequiresLeader());

    member.machine.advance(1);
    assertEquals(List.of(RpcError.NO_LEADER.text()), errorsOfWatchThatRequiresLeader());
  }

  private List<String> errorsOfWatchThatRequiresLeader() {
    var call = new RecordingCall<>(this, WatchRequest.getDefaultInstance(), new ArrayList<>());
    call.requiresLeader = true;
    Operation<?> watch = pipeline.operations().named("etcdserverpb.Watch/Watch");
    assertNotNull(watch);
    assertEquals(pipeline.checkPreconditions(watch, call), call.errors.isEmpty());
    return call.errors;
  }

  @Test
  void whoWantsALeaderIsTurnedAwayWithoutOne() {
    TestClient client = client();
    client.requiresLeader = true;
    assertEquals("", client.call(range, get("a")).error);
    member.raft.follow(0, 2);
    assertEquals(RpcError.NO_LEADER.text(), client.call(range, get("a")).error);
    client.requiresLeader = false;
    assertEquals("", client.call(range, get("a")).error);
    client.apiVersion = new byte[] {(byte) 0xff};
    assertEquals(RpcError.INVALID_CLIENT_API_VERSION.text(), client.call(range, get("a")).error);
  }
}
