package dev.etcdj.core.service.lease;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a keepalive that waits does not delay the renewals behind it, responses and errors
/// keep their order (LEASE-40), a stream holds a bounded number of requests, and a TTL is true
/// when it is sent.
///
/// Method: the keepalive of an overdue lease waits until the test revokes it (LEASE-53).
class KeepAliveHandlerTest {
  private static final long OVERDUE = 1;
  private static final long LIVE = 2;

  private final NodeFixture fixture = new NodeFixture();
  private final Pipeline pipeline = fixture.pipeline();
  private final List<String> received = new ArrayList<>();
  private final StreamLifecycle<LeaseKeepAliveRequest> call =
      new StreamLifecycle<>(
          pipeline,
          new LeaseOperations.KeepAlive(
              fixture.machine.state, fixture.headers, fixture.renewals, fixture.machine.timers),
          new TestClient(pipeline),
          new Transport());
  private int wanted;
  private boolean reads = true;

  private final class Transport implements StreamTransport {
    @Override
    public void request(int count) {
      wanted += count;
    }

    @Override
    public boolean isReady() {
      return reads;
    }

    @Override
    public void send(WireMessage message) {
      var response =
          assertDoesNotThrow(() -> LeaseKeepAliveResponse.parseFrom(message.toByteArray()));
      received.add(response.getID() + ": " + response.getTTL());
    }

    @Override
    public void sendStatus(@Nullable EtcdException error) {
      received.add(error == null ? "OK" : error.text());
    }
  }

  @BeforeEach
  void open() {
    grant(OVERDUE, 2);
    grant(LIVE, 60);
    fixture.machine.advance(5 * Machine.SECOND);
    assertTrue(call.admit());
    call.start();
  }

  private void grant(long id, long ttl) {
    fixture.commit(
        InternalRaftRequest.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl))
            .build());
  }

  private void revokeOverdue() {
    revoke(OVERDUE);
  }

  private void revoke(long id) {
    fixture.commit(
        InternalRaftRequest.newBuilder()
            .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id))
            .build());
    fixture.machine.advance(Machine.SECOND / 100);
  }

  private void keepAlive(long id) {
    assertEquals(1, wanted--);
    call.onRequest(LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  @Test
  void aLeaseIsRenewedBehindOneThatWaits() {
    keepAlive(OVERDUE);
    keepAlive(LIVE);
    call.onHalfClose();
    assertEquals(60, fixture.machine.lessor.timeToLive(LIVE, false).remainingSeconds());
    assertEquals(List.of(), received);
    revokeOverdue();
    assertEquals(List.of("1: 0", "2: 60", "OK"), received);
  }

  @Test
  void aRefusalFollowsTheEarlierResponses() {
    keepAlive(OVERDUE);
    fixture.enableAuth();
    keepAlive(LIVE);
    assertEquals(0, wanted);
    revokeOverdue();
    assertEquals(List.of("1: 0", "etcdserver: user name is empty"), received);
  }

  @Test
  void aFullStreamOrAClientThatDoesNotReadStopsTheRequests() {
    for (int i = 0; i < KeepAliveHandler.MAX_PENDING; i++) {
      keepAlive(OVERDUE);
    }
    assertEquals(0, wanted);
    reads = false;
    revokeOverdue();
    assertEquals(KeepAliveHandler.MAX_PENDING, received.size());
    assertEquals(0, wanted);
    reads = true;
    call.onReady();
    assertEquals(1, wanted);
  }

  private long secondsLeft(long id) {
    return fixture.machine.lessor.timeToLive(id, false).remainingSeconds();
  }

  /// LEASE-4
  @Test
  void aRenewalThatWasHeldForASixthOfItsTtlIsRepeatedBeforeItsResponse() {
    grant(3, 24);
    keepAlive(OVERDUE);
    keepAlive(3);
    keepAlive(3);
    fixture.machine.advance(4 * Machine.SECOND);
    revokeOverdue();
    assertEquals(List.of("1: 0", "3: 24", "3: 24"), received);
    assertEquals(24, secondsLeft(3));
  }

  /// LEASE-4. In a backlog most responses are held, and second renewals would double the work.
  @Test
  void aRenewalThatWasHeldForLessStatesTheTimeThatIsLeft() {
    grant(3, 25);
    keepAlive(OVERDUE);
    keepAlive(3);
    fixture.machine.advance(4 * Machine.SECOND);
    revokeOverdue();
    assertEquals(List.of("1: 0", "3: 21"), received);
    assertEquals(20, secondsLeft(3), "just under 21 s");
  }

  /// LEASE-4. The short lease is overdue when its renewal is repeated, and holds up the next one.
  @Test
  void aRenewalThatIsHeldTwiceStatesTheTimeThatIsLeft() {
    grant(3, 3);
    grant(4, 12);
    keepAlive(OVERDUE);
    keepAlive(3);
    keepAlive(4);
    fixture.machine.advance(4 * Machine.SECOND);
    revokeOverdue();
    assertEquals(List.of("1: 0"), received);
    fixture.machine.advance(2 * Machine.SECOND);
    revoke(3);
    assertEquals(List.of("1: 0", "3: 0", "4: 10"), received);
  }

  private void followAnotherMember() {
    String json = "{\"id\":7,\"peerURLs\":[\"http://leader:2380\"]}";
    Bytes context = Bytes.wrap(json.getBytes(StandardCharsets.UTF_8));
    ConfChange add = ConfChange.single(ConfChange.Kind.ADD_NODE, 7, 0, context);
    fixture.raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(add));
    fixture.machine.run();
    fixture.machine.membership.members().stream()
        .filter(member -> member.id() != fixture.machine.membership.self())
        .forEach(leader -> fixture.raft.follow(leader.id(), 2));
  }

  /// LEASE-55. Each queue has at most four batches in flight.
  @Test
  void theFifthPendingKeepAliveOfAStreamTakesTheSecondQueue() {
    followAnotherMember();
    List<PeerCalls.ResponseCallback> forwarded = new ArrayList<>();
    fixture.leader = (_, _, _, _, answer) -> forwarded.add(answer);
    for (long id = 1; id <= 5; id++) {
      keepAlive(id);
    }
    assertEquals(5, forwarded.size());
  }

  @Test
  void aSlowRoundTripIsNotRepeated() {
    followAnotherMember();
    List<PeerCalls.ResponseCallback> forwarded = new ArrayList<>();
    fixture.leader = (_, _, _, _, answer) -> forwarded.add(answer);
    keepAlive(LIVE);
    fixture.machine.advance(Machine.SECOND * 6 / 10);
    forwarded.getFirst().done(200, ByteBuffer.allocate(Long.BYTES).putLong(3).array());
    assertEquals(List.of("2: 2"), received);
    assertEquals(1, forwarded.size());
  }
}
