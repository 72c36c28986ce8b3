package dev.etcdj.core.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.core.service.lease.LeaseOperations;
import dev.etcdj.core.service.watch.WatchOperations;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import java.util.ArrayList;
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
  private final NodeFixture member = new NodeFixture();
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
    range = new KvOperations.Range(member.machine.state, member.headers);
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
    LeaseOperations.TimeToLive operation =
        new LeaseOperations.TimeToLive(member.machine.state, member.headers, member.renewals);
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
    TestClient client = client();
    client.requiresLeader = true;
    List<String> errors = new ArrayList<>();
    StreamTransport transport =
        new StreamTransport() {
          @Override
          public void request(int count) {}

          @Override
          public boolean isReady() {
            return true;
          }

          @Override
          public void send(WireMessage message) {}

          @Override
          public void sendStatus(@Nullable EtcdException error) {
            errors.add(error == null ? "OK" : error.text());
          }
        };
    var progress = new ProgressAfterReads(false, () -> false, () -> 0);
    var watch =
        new WatchOperations.Watch(member.watches, member.headers, progress, WatchSendTimer.NONE);
    var call = new StreamLifecycle<>(pipeline, watch, client, transport);
    assertTrue(call.admit());
    call.onOpen();
    assertEquals(call.hasEnded(), !errors.isEmpty());
    call.close();
    return errors;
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
