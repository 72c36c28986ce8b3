package dev.etcdj.server.api.service;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.cluster.lease.LeadershipCheck;
import dev.etcdj.server.cluster.lease.LeaseCheckpointer;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.statemachine.apply.Machine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a keepalive that waits does not delay the renewals behind it, responses and errors
/// keep their order (LEASE-40), and a stream holds a bounded number of requests.
///
/// Method: the keepalive of an overdue lease waits until the test revokes it (LEASE-53).
class KeepAliveHandlerTest {
  private static final long OVERDUE = 1;
  private static final long LIVE = 2;

  private final ServiceFixture fixture = new ServiceFixture();
  private final Pipeline pipeline = fixture.pipeline();
  private final List<String> received = new ArrayList<>();
  private final StreamLifecycle<LeaseKeepAliveRequest> call =
      new StreamLifecycle<>(
          pipeline,
          new LeaseOperations.KeepAlive(fixture.context, pipeline.lateKeepAlives()),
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
    fixture.commit(
        InternalRaftRequest.newBuilder()
            .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(OVERDUE))
            .build());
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

  private TestClient.Exchange requestGrant() {
    var grant =
        new TestClient(pipeline)
            .call(
                new LeaseOperations.Grant(fixture.context),
                LeaseGrantRequest.newBuilder().setTTL(60).build());
    fixture.machine.run();
    return grant;
  }

  private void pass(int seconds) {
    fixture.machine.advance(seconds * Machine.SECOND);
    fixture.machine.run();
  }

  private void reportLateKeepAlives(RaftView then) {
    for (int i = 0; i < 100; i++) {
      pipeline.lateKeepAlives().renewed(2 * Machine.SECOND, then);
    }
  }

  /// The keepalives are late because the reset of a checkpoint takes two seconds.
  @ParameterizedTest
  @CsvSource({"1, 1", "100, 4"})
  void aGrantWaitsLongerAfterMoreLateKeepAlives(int keepAlives, int seconds) {
    Machine machine = fixture.machine;
    var leadership =
        new LeadershipCheck(fixture.raft, machine.reads, machine.nanos::get, Machine.SECOND);
    new LeaseCheckpointer(machine.lessor, leadership, machine.proposer, () -> true, 1 << 20)
        .start(machine.timers);
    fixture.raft.lastTickNanos = machine.nanos.get() + 30 * Machine.SECOND;
    pass(30);
    for (int i = 0; i < keepAlives; i++) {
      keepAlive(LIVE);
    }
    pass(2);
    assertEquals(keepAlives, received.size());
    var grant = requestGrant();
    for (int i = 0; i < seconds; i++) {
      assertNull(grant.response);
      pass(1);
    }
    assertNotNull(grant.response);
  }

  @Test
  void aSlowRevokeDelaysNoGrant() {
    keepAlive(OVERDUE);
    keepAlive(LIVE);
    pass(2);
    revokeOverdue();
    assertNotNull(requestGrant().response);
  }

  @Test
  void aGrantGoesAheadThoughKeepAlivesStayLate() {
    reportLateKeepAlives(fixture.raft.view());
    var grant = requestGrant();
    for (int i = 0; i < LateKeepAlives.MAX_WAIT_NANOS / Machine.SECOND; i++) {
      assertNull(grant.response);
      reportLateKeepAlives(fixture.raft.view());
      pass(1);
    }
    assertNotNull(grant.response);
  }

  @Test
  void anElectionDelaysNoGrant() {
    RaftView before = fixture.raft.view();
    fixture.raft.lead(before.term() + 1);
    reportLateKeepAlives(before);
    assertFalse(pipeline.lateKeepAlives().delaysGrants());
  }
}
