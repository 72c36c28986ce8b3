package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.api.service.Services;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: while a call waits, the pool counts what it holds, and when the pool has got that
/// back, nothing refers to the call (RAFT-134, KV-28, AUTH-56).
///
/// Method: the real pipeline and admission on a member without a leader. The collector says what is
/// still reachable.
class AbandonedCallTest {
  private static final int LARGE_BYTES = 200_000;
  private static final ByteString LARGE = ByteString.copyFrom(new byte[LARGE_BYTES]);
  private static final RangeRequest RANGE = RangeRequest.newBuilder().setKey(LARGE).build();
  private static final String FUTURE_TOKEN = "letters.1000";

  private final ServiceFixture member = new ServiceFixture();
  private final Services services = member.services();
  private final List<String> errors = new ArrayList<>();
  private String token;
  private CallLifecycle<?> call;

  /// A client that reads nothing, so that an error does not close its call.
  private final class Unread implements UnaryTransport, StreamTransport {
    @Override
    public void sendResponse(WireMessage response) {}

    @Override
    public void sendError(EtcdException error) {
      errors.add(error.text());
    }

    @Override
    public void request(int count) {}

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WireMessage message) {}

    @Override
    public void sendStatus(EtcdException error) {
      sendError(error);
    }
  }

  @BeforeEach
  void loseTheLeader() {
    member.raft.follow(0, 2);
  }

  /// The member's queues must outlive the checks.
  @AfterEach
  void keepTheMember() {
    Reference.reachabilityFence(member);
  }

  @SuppressWarnings("unchecked")
  private <Q extends MessageLite> void begin(String method, Q request) {
    TestClient client = ServiceFixture.connect(services.pipeline());
    client.caller = new Caller(token, null, null);
    switch (services.operations().find(method)) {
      case UnaryOperation<?> operation -> {
        var unary =
            new UnaryLifecycle<>(
                services.pipeline(), (UnaryOperation<Q>) operation, client, new Unread());
        call = unary;
        if (unary.admit()) {
          unary.onRequest(request, null);
        }
      }
      case StreamOperation<?> operation -> {
        var stream =
            new StreamLifecycle<>(
                services.pipeline(), (StreamOperation<Q>) operation, client, new Unread());
        call = stream;
        if (stream.admit()) {
          stream.onOpen();
          stream.onRequest(request);
          stream.onHalfClose();
        }
      }
    }
  }

  private long countedBytes() {
    return member.admission.pool().callBytes();
  }

  private WeakReference<?> abandon() {
    assertFalse(call.hasEnded(), errors::toString);
    WeakReference<?> abandoned = new WeakReference<>(call);
    call.close();
    call = null;
    return abandoned;
  }

  private void assertFreed(WeakReference<?> reference) {
    assertEquals(0, countedBytes());
    System.gc();
    assertNull(reference.get(), "something still refers to it");
  }

  @Test
  void aLinearizableRead() {
    begin("etcdserverpb.KV/Range", RANGE);
    assertFreed(abandon());
  }

  @Test
  void aRangeStream() {
    begin("etcdserverpb.KV/RangeStream", RANGE);
    assertTrue(countedBytes() > LARGE_BYTES);
    assertFreed(abandon());
  }

  @Test
  void aReadThatWaitsForItsToken() {
    member.enableAuth();
    token = FUTURE_TOKEN;
    begin("etcdserverpb.KV/Range", RANGE.toBuilder().setSerializable(true).build());
    assertFreed(abandon());
  }

  @Test
  void aWatchThatWaitsForItsToken() {
    member.enableAuth();
    token = FUTURE_TOKEN;
    var create = WatchCreateRequest.newBuilder().setKey(LARGE);
    begin("etcdserverpb.Watch/Watch", WatchRequest.newBuilder().setCreateRequest(create).build());
    assertTrue(countedBytes() > LARGE_BYTES);
    assertFreed(abandon());
  }

  @Test
  void aKeepAlive() {
    begin("etcdserverpb.Lease/LeaseKeepAlive", LeaseKeepAliveRequest.getDefaultInstance());
    assertFreed(abandon());
  }

  @Test
  void aPromotion() {
    begin("etcdserverpb.Cluster/MemberPromote", MemberPromoteRequest.getDefaultInstance());
    assertFreed(abandon());
  }

  @Test
  void aTimeToLiveIsCountedUntilItsAttemptEnds() {
    begin("etcdserverpb.Lease/LeaseTimeToLive", LeaseTimeToLiveRequest.getDefaultInstance());
    WeakReference<?> abandoned = abandon();
    assertTrue(countedBytes() > 0);

    member.machine.advance(Machine.SECOND / 4);
    assertFreed(abandoned);
  }

  @Test
  void aWriteThatRaftHasAcceptedIsCountedUntilItsResult() {
    member.raft.hold = true;
    token = "x".repeat(LARGE_BYTES);
    begin("etcdserverpb.KV/Put", PutRequest.newBuilder().setKey(LARGE.substring(0, 1)).build());
    WeakReference<?> abandoned = abandon();
    assertTrue(countedBytes() > LARGE_BYTES);

    // Raft still holds the proposal when it times out.
    member.machine.advance(60 * Machine.SECOND);
    assertFreed(abandoned);
  }

  @Test
  void theReadOfAnElectionIsCountedUntilItEnds() {
    begin("v3electionpb.Election/Leader", LeaderRequest.newBuilder().setName(LARGE).build());
    WeakReference<?> abandoned = abandon();
    assertTrue(countedBytes() > LARGE_BYTES);

    member.machine.advance(60 * Machine.SECOND);
    assertFreed(abandoned);
  }

  @Test
  void aCallWhoseErrorIsUnreadKeepsNoRequest() {
    var request = RANGE.toBuilder().build();
    WeakReference<?> sent = new WeakReference<>(request);
    begin("etcdserverpb.KV/Range", request);
    request = null;

    member.machine.advance(60 * Machine.SECOND);
    assertEquals(List.of(RpcError.TIMEOUT.text()), errors);
    assertFreed(sent);
  }

  @Test
  void aCallWhoseTokenHasNoRoomIsRefused() {
    token = "x".repeat(1 << 20);
    begin("etcdserverpb.KV/Range", RANGE);
    long oneCall = countedBytes();
    for (int i = 0; i < 10; i++) {
      begin("etcdserverpb.KV/Range", RANGE);
    }
    assertTrue(oneCall > 1 << 20);
    assertEquals(RpcError.REQUEST_TOO_MANY_REQUESTS.text(), errors.getLast());
    assertTrue(countedBytes() <= member.admission.pool().capacityBytes());
  }
}
