package dev.etcdj.server.api.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.v3electionpb.CampaignRequest;
import dev.etcdj.proto.v3electionpb.CampaignResponse;
import dev.etcdj.proto.v3electionpb.ElectionGrpc;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import dev.etcdj.proto.v3electionpb.ProclaimRequest;
import dev.etcdj.proto.v3electionpb.ResignRequest;
import dev.etcdj.proto.v3lockpb.LockGrpc;
import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.proto.v3lockpb.LockResponse;
import dev.etcdj.proto.v3lockpb.UnlockRequest;
import dev.etcdj.server.integration.TestMember;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Guarantees how calls that wait for a lock or an election end: by their turn, in the order in
/// which they came, or by the end of their client or lease. Answers are compared with etcd's by the
/// conformance suite. Method: a member in this JVM, asked by gRPC; its clock stands still, so no
/// lease ends by itself.
class LocksTest {
  private static TestMember member;
  private static long leases = 100;

  @BeforeAll
  static void start() throws Exception {
    member = TestMember.alone();
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static long lease() {
    return LeaseGrpc.newBlockingStub(member.channel())
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(++leases).setTTL(60).build())
        .getID();
  }

  private static void revoke(long lease) {
    var _ =
        LeaseGrpc.newBlockingStub(member.channel())
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  private static ListenableFuture<LockResponse> lock(String name, long lease) {
    return LockGrpc.newFutureStub(member.channel())
        .lock(LockRequest.newBuilder().setName(bytes(name)).setLease(lease).build());
  }

  private static void unlock(LockResponse lock) {
    var _ =
        LockGrpc.newBlockingStub(member.channel())
            .unlock(UnlockRequest.newBuilder().setKey(lock.getKey()).build());
  }

  private static LockResponse get(ListenableFuture<LockResponse> lock) throws Exception {
    return lock.get(20, TimeUnit.SECONDS);
  }

  private static long keys(String name) {
    return KVGrpc.newBlockingStub(member.channel())
        .range(
            RangeRequest.newBuilder()
                .setKey(bytes(name + "/"))
                .setRangeEnd(bytes(name + "0"))
                .setCountOnly(true)
                .build())
        .getCount();
  }

  /// Waits until so many have taken their place.
  private static void awaitKeys(String name, long count) throws Exception {
    TestMember.await(() -> keys(name) == count);
  }

  /// CONC-14: who dies in the middle lets nobody pass the one before him.
  @Test
  void aLockGoesToThoseWhoWaitInTheirOrder() throws Exception {
    LockResponse first = get(lock("order", lease()));
    ListenableFuture<LockResponse> second = lock("order", lease());
    awaitKeys("order", 2);
    long dying = lease();
    ListenableFuture<LockResponse> third = lock("order", dying);
    awaitKeys("order", 3);
    ListenableFuture<LockResponse> fourth = lock("order", lease());
    awaitKeys("order", 4);
    revoke(dying);
    ExecutionException expired = assertThrows(ExecutionException.class, () -> get(third));
    assertEquals("UNKNOWN: mutex: session is expired", expired.getCause().getMessage());
    assertFalse(second.isDone() || fourth.isDone());
    unlock(first);
    LockResponse next = get(second);
    assertFalse(fourth.isDone());
    unlock(next);
    unlock(get(fourth));
    assertEquals(0, keys("order"));
  }

  /// CONC-16.
  @Test
  void aLeaseThatHasTheLockGetsItAgain() throws Exception {
    long lease = lease();
    assertEquals(get(lock("again", lease)).getKey(), get(lock("again", lease)).getKey());
    assertEquals(1, keys("again"));
  }

  /// CONC-15.
  @Test
  void aClientThatStopsWaitingLeavesTheQueue() throws Exception {
    LockResponse holder = get(lock("leave", lease()));
    ListenableFuture<LockResponse> waiting = lock("leave", lease());
    awaitKeys("leave", 2);
    assertTrue(waiting.cancel(true));
    awaitKeys("leave", 1);
    unlock(holder);
  }

  @Test
  void aCandidateWhoseLeaseEndsIsNotElected() throws Exception {
    var elections = ElectionGrpc.newFutureStub(member.channel());
    CampaignRequest first =
        CampaignRequest.newBuilder().setName(bytes("lost")).setLease(lease()).build();
    CampaignResponse leader = elections.campaign(first).get(20, TimeUnit.SECONDS);
    long dying = lease();
    ListenableFuture<CampaignResponse> second =
        elections.campaign(first.toBuilder().setLease(dying).build());
    awaitKeys("lost", 2);
    revoke(dying);
    ExecutionException lost =
        assertThrows(ExecutionException.class, () -> second.get(20, TimeUnit.SECONDS));
    assertEquals("UNKNOWN: election: not leader", lost.getCause().getMessage());
    assertEquals(bytes("lost/" + Long.toHexString(first.getLease())), leader.getLeader().getKey());
  }

  /// CONC-45 to CONC-47.
  @Test
  void anObserverSeesEachLeader() throws Exception {
    var elections = ElectionGrpc.newBlockingStub(member.channel());
    LeaderRequest name = LeaderRequest.newBuilder().setName(bytes("seen")).build();
    StatusRuntimeException none =
        assertThrows(StatusRuntimeException.class, () -> elections.leader(name));
    assertEquals("UNKNOWN: election: no leader", none.getMessage());
    double watchers = member.metric("etcd_debugging_mvcc_watcher_total");
    Iterator<LeaderResponse> seen = elections.observe(name);
    CampaignResponse first = campaign("one", lease());
    assertEquals(bytes("one"), seen.next().getKv().getValue());
    ListenableFuture<CampaignResponse> second =
        ElectionGrpc.newFutureStub(member.channel()).campaign(candidate("two", lease()));
    awaitKeys("seen", 2);
    var _ =
        elections.proclaim(
            ProclaimRequest.newBuilder()
                .setLeader(first.getLeader())
                .setValue(bytes("one again"))
                .build());
    assertEquals(bytes("one again"), seen.next().getKv().getValue());
    var _ = elections.resign(ResignRequest.newBuilder().setLeader(first.getLeader()).build());
    LeaderResponse next = seen.next();
    assertEquals(bytes("two"), next.getKv().getValue());
    assertEquals(
        next.getKv().getCreateRevision(), second.get(20, TimeUnit.SECONDS).getLeader().getRev());
    assertEquals(next.getKv(), elections.leader(name).getKv());
    assertEquals(watchers + 1, member.metric("etcd_debugging_mvcc_watcher_total"));
  }

  private static CampaignResponse campaign(String value, long lease) {
    return ElectionGrpc.newBlockingStub(member.channel()).campaign(candidate(value, lease));
  }

  private static CampaignRequest candidate(String value, long lease) {
    return CampaignRequest.newBuilder()
        .setName(bytes("seen"))
        .setLease(lease)
        .setValue(bytes(value))
        .build();
  }
}
