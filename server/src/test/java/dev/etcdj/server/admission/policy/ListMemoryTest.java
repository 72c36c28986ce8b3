package dev.etcdj.server.admission.policy;

import static dev.etcdj.server.api.service.ServiceFixture.connect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.TestClient.Exchange;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleListRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.PeerResponses;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a call that lists leases, their keys, users, roles, alarms, members or prefixes holds
/// no response while it waits for memory, and is served when its turn comes.
///
/// Method: the real pipeline, admission and state machine, with 800,000 bytes for lists and clients
/// that read only when the test says so.
class ListMemoryTest {
  private static final int KEYS = 1_000;
  private static final LeaseTimeToLiveRequest LEASE_KEYS =
      LeaseTimeToLiveRequest.newBuilder().setID(1).setKeys(true).build();

  private final ServiceFixture member = new ServiceFixture();
  private final Services services = member.services();
  private final MemoryQueue memory = member.admission.largeReads();
  private final List<PeerCalls.ResponseCallback> forwarded = new ArrayList<>();

  private static InternalRaftRequest.Builder entry() {
    return InternalRaftRequest.newBuilder();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k".repeat(96) + (1_000 + number));
  }

  private Exchange call(MessageLite request) {
    return call(services.operations().all(), request);
  }

  @SuppressWarnings("unchecked")
  private Exchange call(List<Operation<?>> operations, MessageLite request) {
    Operation<?> operation =
        operations.stream()
            .filter(each -> each.requestPrototype().getClass() == request.getClass())
            .findFirst()
            .orElseThrow();
    Exchange call =
        connect(services.pipeline()).call((UnaryOperation<MessageLite>) operation, request);
    member.machine.run();
    return call;
  }

  private void grant(long id) {
    member.commit(
        entry().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60)).build());
  }

  /// One response with these keys needs 380,000 bytes, so two fit.
  private void attachKeys() {
    grant(1);
    for (int i = 0; i < KEYS; i++) {
      member.commit(entry().setPut(PutRequest.newBuilder().setKey(key(i)).setLease(1)).build());
    }
  }

  private void addMember(String url) {
    byte[] context =
        "{\"id\":2,\"peerURLs\":[\"%s\"]}".formatted(url).getBytes(StandardCharsets.UTF_8);
    ConfChange change = ConfChange.single(ConfChange.Kind.ADD_NODE, 2, 0, Bytes.wrap(context));
    member.raft.commit(EntryType.CONF_CHANGE, new RaftpbConfChangeCodec().encode(change));
    member.machine.run();
  }

  private void follow() {
    addMember("http://leader:2380");
    member.raft.follow(2, 3);
    member.leader = (_, _, _, _, answer) -> forwarded.add(answer);
  }

  private void respondAsLeader() {
    var lease =
        LeaseTimeToLiveResponse.newBuilder()
            .addAllKeys(IntStream.range(0, KEYS).mapToObj(ListMemoryTest::key).toList());
    byte[] body =
        LeaseInternalResponse.newBuilder().setLeaseTimeToLiveResponse(lease).build().toByteArray();
    forwarded.removeFirst().done(200, body);
  }

  /// Takes all memory for lists, as a response to another member does.
  ///
  /// @return gives it back
  private Runnable fillTheMemory() {
    List<Runnable> release = new ArrayList<>();
    new PeerResponses(member.admission).reserve(800_000, 0, release::add, () -> {});
    return release.getFirst();
  }

  private void assertWaitsAndIsServed(Supplier<Exchange> start) {
    Exchange alone = start.get();
    assertTrue(member.admission.isLargeResponse(alone.response.length));
    alone.close();

    Runnable release = fillTheMemory();
    Exchange waiting = start.get();
    assertNull(waiting.response);
    member.machine.advance(2 * Admission.MAX_WAIT_NANOS);
    assertEquals(1, memory.waiting());
    release.run();
    assertEquals("", waiting.error);
    assertEquals(alone.response.length, waiting.response.length);
    assertEquals(waiting.response.length, memory.usedBytes());
    waiting.close();
    assertEquals(0, member.admission.pool().callBytes());
  }

  @Test
  void manyCallsForTheKeysOfALeaseAreServedInTurn() throws Exception { // LEASE-61
    attachKeys();
    List<Exchange> calls = Stream.generate(() -> call(LEASE_KEYS)).limit(100).toList();
    assertNull(calls.getLast().response);
    assertTrue(member.admission.pool().heldBytes(Use.CALLS) < 100 * 4_096);
    for (Exchange call : calls) {
      assertEquals(KEYS, LeaseTimeToLiveResponse.parseFrom(call.response).getKeysCount());
      assertTrue(memory.usedBytes() <= 800_000);
      call.close();
    }
    assertEquals(0, member.admission.pool().callBytes());
  }

  @Test
  void aFollowerAsksOnlyForResponsesThatItHasRoomFor() { // LEASE-92
    attachKeys();
    follow();
    List<Exchange> calls = Stream.generate(() -> call(LEASE_KEYS)).limit(10).toList();
    for (Exchange call : calls) {
      assertTrue(forwarded.size() <= 2, forwarded.size() + " requests");
      respondAsLeader();
      assertNotNull(call.response);
      call.close();
    }
    assertEquals(0, member.admission.pool().callBytes());
  }

  @Test
  void anAbandonedCallKeepsItsMemoryUntilTheLeaderResponds() {
    attachKeys();
    follow();
    for (int i = 0; i < 10; i++) {
      call(LEASE_KEYS).close();
    }
    assertEquals(2, forwarded.size());
    respondAsLeader();
    respondAsLeader();
    assertEquals(0, member.admission.pool().callBytes());
  }

  @Test
  void aFollowerThatLagsDropsAResponseWithoutRoomAndAsksAgain() {
    follow();
    Runnable release = fillTheMemory();
    Exchange call = call(LEASE_KEYS);
    respondAsLeader();
    assertNull(call.response);
    assertTrue(member.admission.pool().heldBytes(Use.CALLS) < 4_096);
    release.run();
    respondAsLeader();
    assertTrue(call.response.length > 100 * KEYS);
  }

  @Test
  void aTimeToLiveWithoutKeysDoesNotWait() {
    attachKeys();
    fillTheMemory();
    assertNotNull(call(LEASE_KEYS.toBuilder().setKeys(false).build()).response);
  }

  @Test
  void aResponseToAnotherMemberWaitsUntilItsTimeout() {
    Runnable release = fillTheMemory();
    List<String> outcomes = new ArrayList<>();
    PeerResponses peers = new PeerResponses(member.admission);
    for (long seconds : List.of(1, 7)) {
      peers.reserve(
          10_000,
          seconds * Machine.SECOND,
          _ -> outcomes.add("granted"),
          () -> outcomes.add("refused"));
    }
    member.machine.advance(2 * Machine.SECOND);
    release.run();
    assertEquals(List.of("refused", "granted"), outcomes);
    assertEquals(10_000, memory.usedBytes());
  }

  @Test
  void theListOfLeasesWaits() { // LEASE-70
    IntStream.rangeClosed(1, 500).forEach(this::grant);
    assertWaitsAndIsServed(() -> call(LeaseLeasesRequest.getDefaultInstance()));
  }

  @Test
  void usersAndRolesWait() {
    String name = "n".repeat(2_000);
    var user =
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
    var grant =
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(name)
            .setPerm(Permission.newBuilder().setKey(ByteString.copyFromUtf8(name)));
    member.commit(entry().setAuthUserAdd(user).build());
    member.commit(entry().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)).build());
    member.commit(entry().setAuthRoleGrantPermission(grant).build());
    member.grantRole(name, name);
    assertWaitsAndIsServed(() -> call(AuthUserListRequest.getDefaultInstance()));
    assertWaitsAndIsServed(() -> call(AuthRoleListRequest.getDefaultInstance()));
    assertWaitsAndIsServed(() -> call(AuthUserGetRequest.newBuilder().setName(name).build()));
    assertWaitsAndIsServed(() -> call(AuthRoleGetRequest.newBuilder().setRole(name).build()));
  }

  @Test
  void alarmsAndTheStatusWait() { // MAINT-27
    for (int id = 100; id < 400; id++) {
      var alarm =
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.ACTIVATE)
              .setMemberID(id)
              .setAlarm(AlarmType.NOSPACE);
      member.commit(entry().setAlarm(alarm).build());
    }
    assertWaitsAndIsServed(() -> call(AlarmRequest.getDefaultInstance()));
    assertWaitsAndIsServed(() -> call(StatusRequest.getDefaultInstance()));
  }

  @Test
  void theMemberListWaits() {
    addMember("http://" + "h".repeat(2_000) + ":2380");
    assertWaitsAndIsServed(() -> call(MemberListRequest.getDefaultInstance()));
  }

  @Test
  void aReportWaits() {
    UsageResponse.Builder usage = UsageResponse.newBuilder();
    IntStream.range(0, 20)
        .forEach(i -> usage.addPrefixes(PrefixUsage.newBuilder().setPrefix(key(i))));
    var report =
        new InspectOperations.Report<UsageRequest, UsageResponse>(
            Runnable::run, _ -> usage.build());
    List<Operation<?>> reports =
        new InspectOperations(report, null, null, null, null, null, null, null)
            .all(ResponseHeader::getDefaultInstance, null);
    assertWaitsAndIsServed(() -> call(reports, UsageRequest.getDefaultInstance()));
  }
}
