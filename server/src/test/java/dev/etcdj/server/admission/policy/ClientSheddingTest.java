package dev.etcdj.server.admission.policy;

import static dev.etcdj.server.api.service.ServiceFixture.connect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.ChangesFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that sheds its clients refuses their calls before it proposes them, with the
/// error on which etcd's Go client tries its next endpoint, and still serves the operator.
/// Source: `isSafeRetryMutableRPC` in etcd's `client/v3/retry.go`.
class ClientSheddingTest {
  private static final String RETRY = "there is no connection available";
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();

  private final ServiceFixture member = new ServiceFixture();
  private final Services services = member.services();
  private final Pipeline pipeline = services.pipeline();
  private byte[] apiVersion;

  @SuppressWarnings("unchecked")
  private <Q extends MessageLite> TestClient.Exchange call(String method, Q request) {
    String name = method.contains(".") ? method : "etcdserverpb." + method;
    var operation = (UnaryOperation<Q>) services.operations().find(name);
    TestClient client = connect(pipeline);
    client.apiVersion = apiVersion;
    TestClient.Exchange exchange = client.call(operation, request);
    member.machine.run();
    return exchange;
  }

  private TestClient.Exchange lock() {
    return call("v3lockpb.Lock/Lock", LockRequest.newBuilder().setName(KEY).build());
  }

  private void commitHeldEntry() {
    member.raft.commit(EntryType.NORMAL, member.raft.held.getFirst());
    member.machine.run();
  }

  private void addHealthyVoter() {
    new ChangesFixture(member.machine)
        .memberChanges()
        .add(List.of("http://other:2380"), false, _ -> {});
    member.machine.run();
    member.machine.connections = _ -> 1;
    member.machine.advance(MemberHealth.PERIOD_NANOS);
  }

  /// A stall that does not pass.
  private void stall() {
    stall(17);
  }

  private void stall(int seconds) {
    member.raft.syncStallNanos = 60 * Machine.SECOND;
    for (int check = 0; check < 2 * seconds; check++) {
      member.machine.advance(MemberHealth.PERIOD_NANOS);
    }
  }

  @Test
  void aShortStallOnlyDelaysAClientThatDoesNotRetry() {
    addHealthyVoter();
    stall(5);
    member.raft.hold = true;
    TestClient.Exchange write = call("KV/Put", PUT);
    stall(5);
    assertEquals("", write.error);
    commitHeldEntry();
    assertNotNull(write.response);
  }

  @Test
  void aShortStallSendsAClientThatRetriesElsewhere() {
    addHealthyVoter();
    apiVersion = new byte[] {'3'};
    stall(3);
    int entries = member.raft.log.size();
    assertEquals(RETRY, call("KV/Put", PUT).error);
    assertEquals(RETRY, call("KV/Range", GET).error);
    assertEquals(entries, member.raft.log.size());
  }

  @Test
  void aShortStallLetsALockThatHasBegunGoOn() {
    addHealthyVoter();
    apiVersion = new byte[] {'3'};
    member.raft.hold = true;
    TestClient.Exchange lock = lock();
    stall(3);
    member.raft.hold = false;
    commitHeldEntry();
    assertNotNull(lock.response, lock.error);
  }

  @Test
  void whatNeedsNoDiskIsServedThroughAnyStall() {
    addHealthyVoter();
    apiVersion = new byte[] {'3'};
    for (int seconds : new int[] {3, 30}) {
      stall(seconds);
      assertNotNull(call("KV/Range", GET.toBuilder().setSerializable(true).build()).response);
      assertFalse(member.policy().shedding.refuses(operation("Lease/LeaseKeepAlive")));
      assertEquals(seconds == 30, member.policy().shedding.refuses(operation("Watch/Watch")));
    }
  }

  @Test
  void aFullDiskRefusesNoKeepAlive() {
    addHealthyVoter();
    member.machine.logShortage = "full";
    member.machine.advance(MemberHealth.PERIOD_NANOS);
    assertEquals(RETRY, call("KV/Put", PUT).error);
    assertFalse(member.policy().shedding.refuses(operation("Lease/LeaseKeepAlive")));
  }

  private Operation<?> operation(String method) {
    return services.operations().find("etcdserverpb." + method);
  }

  @Test
  void aSingleMemberServesWhatItCan() {
    member.machine.logShortage = "full";
    assertEquals(RpcError.NO_SPACE.text(), call("KV/Put", PUT).error);
    assertNotNull(call("KV/Range", GET).response);
  }

  @Test
  void theFirstCallOnAFullDiskIsSentElsewhere() {
    addHealthyVoter();
    int entries = member.raft.log.size();
    member.machine.logShortage = "full";
    assertEquals(RETRY, call("KV/Put", PUT).error);
    assertEquals(RETRY, call("KV/Range", GET.toBuilder().setSerializable(true).build()).error);
    assertEquals(entries, member.raft.log.size());
    assertNotNull(call("Maintenance/Alarm", AlarmRequest.getDefaultInstance()).response);
  }

  @Test
  void aWaitingReadIsSentElsewhereButAProposedWriteIsNot() {
    addHealthyVoter();
    apiVersion = new byte[] {'3'};
    member.raft.hold = true;
    TestClient.Exchange read = call("KV/Range", GET);
    TestClient.Exchange write = call("KV/Put", PUT);
    stall(3);
    assertEquals(RETRY, read.error);
    commitHeldEntry();
    assertNotNull(write.response);
  }

  @Test
  void statusAndProbesOfABlockedMemberRespondAtOnce() throws Exception {
    addHealthyVoter();
    stall();
    byte[] status = call("Maintenance/Status", StatusRequest.getDefaultInstance()).response;
    assertEquals(
        List.of("etcdserver: member cannot serve: the disk of the WAL does not respond"),
        StatusResponse.parseFrom(status).getErrorsList());
    assertTrue(services.status().linearizableRead().isCompletedExceptionally());
    assertEquals(RETRY, call("Maintenance/Alarm", AlarmRequest.getDefaultInstance()).error);
  }

  @Test
  void aLockThatFindsTheDiskFullIsSentElsewhere() {
    addHealthyVoter();
    member.machine.logShortage = "full";
    TestClient.Exchange refused = lock();
    assertEquals(RETRY, refused.error);
    assertEquals(RpcError.Code.UNAVAILABLE, refused.code);
  }

  /// Otherwise the client could get the lock on another member, with a key that is then deleted.
  @Test
  void aWaitingLockEndsOnlyAfterItsKeyIsDeleted() {
    assertNotNull(lock().response);
    TestClient.Exchange waiting = lock();
    addHealthyVoter();
    stall(15);
    member.raft.hold = true;
    stall(2);
    assertEquals("", waiting.error);
    commitHeldEntry();
    assertEquals(RpcError.STOPPED.text(), waiting.error);
  }

  @Test
  void aDowngradeThatIsProposedAfterItsReadIsNotSentElsewhere() {
    var version = InternalRaftRequest.newBuilder();
    version.getClusterVersionSetBuilder().setVer("3.7.0");
    member.commit(version.build());
    member.raft.hold = true;
    var enable =
        DowngradeRequest.newBuilder()
            .setAction(DowngradeRequest.DowngradeAction.ENABLE)
            .setVersion("3.6");
    TestClient.Exchange downgrade = call("Maintenance/Downgrade", enable.build());
    member.raft.hold = false;
    addHealthyVoter();
    member.machine.logShortage = "full";
    stall(3);
    commitHeldEntry();
    assertNotNull(member.machine.state.downgrade().target());
    assertNotNull(downgrade.response, downgrade.error);
  }

  @Test
  void aFullIndexShedsUntilTheOtherVotersHaveToldTheirShares() {
    addHealthyVoter();
    new ChangesFixture(member.machine)
        .memberChanges(false)
        .add(List.of("http://third:2380"), false, _ -> {});
    member.machine.run();
    for (int i = 0; i < Machine.INDEX_BYTES >> 20; i++) {
      ByteString key = ByteString.copyFromUtf8(i + "k".repeat(1_000_000));
      member.commit(InternalRaftRequest.newBuilder().setPut(PUT.toBuilder().setKey(key)).build());
    }
    assertEquals(RETRY, call("KV/Put", PUT).error);
    assertTrue(member.health.reason().contains("--memory-limit"), member.health.reason());

    for (Member voter : member.machine.membership.members()) {
      member.machine.space.index().recordVoterLimit(voter.id(), Long.MAX_VALUE);
    }
    member.machine.advance(2 * Machine.SECOND);
    assertNotNull(call("KV/Put", PUT).response);
  }
}
