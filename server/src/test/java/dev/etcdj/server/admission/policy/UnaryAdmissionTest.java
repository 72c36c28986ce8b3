package dev.etcdj.server.admission.policy;

import static dev.etcdj.server.api.service.ServiceFixture.connect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.core.service.lease.LeaseOperations;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Backlog;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.api.service.Services;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a refusal means that nothing happened. A write that was applied ends with its
/// response, however late, or with an error that leaves the outcome unknown.
///
/// Method: the real pipeline, admission and store, with 800,000 bytes for responses and clients
/// that read only when the test says so.
class UnaryAdmissionTest {
  private static final String TOO_MANY = RpcError.REQUEST_TOO_MANY_REQUESTS.text();
  private static final int VALUE_BYTES = 300_000;

  private final ServiceFixture member = new ServiceFixture();
  private final Services services = member.services();
  private final Pipeline pipeline = services.pipeline();
  private final KvOperations.Txn txn =
      new KvOperations.Txn(member.machine.state, member.headers, 128);
  private final KvOperations.Range range =
      new KvOperations.Range(member.machine.state, member.headers);
  private final MemoryQueue memory = member.admission.responses();

  private static ByteString key(String key) {
    return ByteString.copyFromUtf8(key);
  }

  private static PutRequest put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(key(key))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(key(key)).setSerializable(true).build();
  }

  private void store(String key, int bytes) {
    member.commit(InternalRaftRequest.newBuilder().setPut(put(key, bytes)).build());
  }

  private boolean exists(String key) {
    return member.machine.kv.range(RangeQuery.of(key(key), ByteString.EMPTY)).count() == 1;
  }

  /// Puts `written` and reads `read`, on a connection of its own.
  private TestClient.Exchange putAndGet(String written, int bytes, String read) {
    TestClient.Exchange call = propose(written, bytes, read);
    member.machine.run();
    return call;
  }

  private TestClient.Exchange propose(String written, int bytes, String read) {
    TxnRequest request =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put(written, bytes)))
            .addSuccess(RequestOp.newBuilder().setRequestRange(get(read)))
            .build();
    return connect(pipeline).call(txn, request);
  }

  /// Two responses that nobody reads, so that a third has no room.
  private List<TestClient.Exchange> fillTheMemory() {
    store("large", VALUE_BYTES);
    return List.of(putAndGet("a", 1, "large"), putAndGet("b", 1, "large"));
  }

  @Test
  void aWriteWaitsForTheMemoryOfItsResponseBeforeItIsProposed() {
    List<TestClient.Exchange> unread = fillTheMemory();
    TestClient.Exchange third = putAndGet("c", 1, "large");
    assertFalse(exists("c"));
    assertEquals("", third.error);
    assertNotNull(putAndGet("d", 1, "a").response, "a small response never waits");

    unread.getFirst().close();
    member.machine.run();
    assertTrue(exists("c"));
    assertTrue(third.response.length > VALUE_BYTES);
    unread.getLast().close();
    third.close();
    assertEquals(0, memory.usedBytes());
  }

  @Test
  void aLargeValueAmongSmallOnesIsForeseenInARange() {
    var _ = fillTheMemory();
    for (int i = 0; i < 1_000; i++) {
      store("small" + i, 1);
    }
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder()
            .setKey(key("l"))
            .setRangeEnd(key("m"))
            .setPrevKv(true)
            .build();
    connect(pipeline).call(new KvOperations.DeleteRange(member.headers), delete);
    member.machine.run();
    assertTrue(exists("large"));
    assertEquals(1, memory.waiting());
  }

  private TestClient.Exchange putAndListKeys(long revision) {
    RangeRequest.Builder keys =
        get("s").toBuilder().setRangeEnd(key("t")).setKeysOnly(true).setRevision(revision);
    TxnRequest request =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("written", 1)))
            .addSuccess(RequestOp.newBuilder().setRequestRange(keys))
            .build();
    TestClient.Exchange call = connect(pipeline).call(txn, request);
    member.machine.run();
    return call;
  }

  /// Stores 1,000 small keys, and leaves no room for a response that lists them.
  private void storeSmallKeysAndFillTheMemory() {
    for (int i = 0; i < 1_000; i++) {
      store("s" + i, 1);
    }
    store("large", 800_000);
    assertNotNull(connect(pipeline).call(range, get("large")).response);
  }

  @Test
  void keysWithoutValuesAreForeseen() {
    storeSmallKeysAndFillTheMemory();
    assertNull(putAndListKeys(0).response);
    assertFalse(exists("written"));
  }

  /// The estimate knows only the current keys, and this transaction lists deleted ones.
  @Test
  void anUnexpectedResponseIsCountedAtItsSizeOnTheHeap() {
    storeSmallKeysAndFillTheMemory();
    long revision = member.machine.kv.revision();
    member.commit(
        InternalRaftRequest.newBuilder()
            .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key("s")).setRangeEnd(key("t")))
            .build());
    long before = member.admission.pool().heldBytes(Use.CALLS);
    assertNull(putAndListKeys(revision).response);
    assertTrue(exists("written"));
    // Each key-value is an array with a header of 16 bytes, and at least 12 bytes of content.
    assertTrue(member.admission.pool().heldBytes(Use.CALLS) - before > 1_000 * (16 + 12));
  }

  @Test
  void aWriteThatWaitsTooLongTimesOutAndIsNotApplied() {
    var _ = fillTheMemory();
    TestClient.Exchange third = putAndGet("c", 1, "large");
    member.machine.advance(Admission.MAX_WAIT_NANOS + Machine.SECOND);
    member.machine.run();
    assertEquals(RpcError.TIMEOUT.text(), third.error);
    assertFalse(exists("c"));
    assertEquals(1, member.admission.refusedTotal(RefusalReason.RESPONSE_MEMORY));
  }

  /// These transactions read what they write themselves, which no estimate foresees.
  @Test
  void anUnexpectedResponseWaitsAndAtTheLimitItsOutcomeIsUnknown() {
    List<TestClient.Exchange> unread = fillTheMemory();
    member.admission.pool().add(Use.CALLS, 2_600_000);
    List<TestClient.Exchange> late = new ArrayList<>();
    for (String key : List.of("x", "y", "z")) {
      late.add(propose(key, VALUE_BYTES, key));
    }
    member.machine.run();
    assertTrue(exists("x") && exists("y") && exists("z"));
    late.forEach(call -> assertNull(call.response));
    assertTrue(member.admission.pool().heldBytes(Use.CALLS) > 2_600_000 + 2 * VALUE_BYTES);
    assertEquals(
        List.of("", "", RpcError.TIMEOUT.text()), late.stream().map(call -> call.error).toList());

    member.admission.pool().add(Use.CALLS, -2_600_000);
    unread.forEach(TestClient.Exchange::close);
    assertNotNull(late.get(0).response);
    assertNotNull(late.get(1).response);
    assertTrue(member.admission.pool().heldBytes(Use.CALLS) < VALUE_BYTES);
  }

  @Test
  void aReadWithoutRoomHoldsNothingAndIsServedLater() throws Exception {
    List<TestClient.Exchange> unread = fillTheMemory();
    long used = memory.usedBytes();
    TestClient.Exchange read = connect(pipeline).call(range, get("large"));
    assertNull(read.response);
    assertEquals(used, memory.usedBytes());

    unread.getFirst().close();
    assertEquals(VALUE_BYTES, RangeResponse.parseFrom(read.response).getKvs(0).getValue().size());
  }

  @Test
  void aClientThatDoesNotReadDelaysOnlyItself() {
    store("large", 250_000);
    TestClient stalled = connect(pipeline);
    for (int i = 0; i < 10; i++) {
      assertEquals(i < 2, stalled.call(range, get("large")).response != null);
    }
    assertNotNull(putAndGet("c", 1, "large").response);
  }

  @Test
  void onlyAClientThatTakesNothingIsCutOffAndOnlyWhenOthersWait() {
    store("large", VALUE_BYTES);
    TestClient slow = connect(pipeline);
    TestClient stalled = connect(pipeline);
    slow.call(range, get("large"));
    stalled.call(range, get("large"));
    for (int second = 0; second < 120; second++) {
      if (second == 60) {
        assertNull(connect(pipeline).call(range, get("large")).response);
      }
      if (second < 70) {
        assertFalse(stalled.disconnected);
      }
      slow.takenBytes = second / 5;
      member.machine.advance(Machine.SECOND);
      member.machine.run();
    }
    assertTrue(stalled.disconnected);
    assertFalse(slow.disconnected);
  }

  /// Fills the window with two writes under `/a/` whose events are not sent.
  private void fallBehind() {
    member.admission.window().report(2, List.of(new Backlog(key("/a/"), 1, 10_000)));
    assertNotNull(putAndGet("/a/1", 200, "x").response);
    assertNotNull(putAndGet("/a/2", 200, "x").response);
  }

  @Test
  void aBacklogDelaysOnlyTheWritesOfItsPrefix() {
    fallBehind();
    TestClient.Exchange write = putAndGet("/a/3", 1, "x");
    assertFalse(exists("/a/3"));
    assertNotNull(connect(pipeline).call(range, get("/a/1")).response);
    assertNotNull(putAndGet("/b/1", 1, "x").response);
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(1).setTTL(60).build();
    TestClient.Exchange grant =
        connect(pipeline)
            .call(
                new LeaseOperations.Grant(member.machine.state, member.headers, member.machine.ids),
                request);
    member.machine.run();
    assertNotNull(grant.response);
    assertEquals(1, member.admission.delayedTotal());

    member.admission.window().report(2, List.of());
    member.machine.run();
    assertNotNull(write.response);
    assertEquals(0, member.admission.window().outstanding());
  }

  @Test
  void withoutAQuorumWaitingWritesEndWithTheProposalsBeforeThem() {
    member.raft.hold = true;
    List<TestClient.Exchange> writes = new ArrayList<>();
    do {
      writes.add(putAndGet("k", VALUE_BYTES, "x"));
    } while (member.admission.delayedTotal() < 2);
    member.machine.advance(8 * Machine.SECOND);
    member.machine.run();
    assertFalse(writes.getFirst().error.isEmpty());
    writes.forEach(write -> assertEquals(writes.getFirst().error, write.error));
    assertEquals(0, member.admission.window().outstanding());
  }

  /// What waits may take more than half of the pool, at 64 KiB for a long request.
  @Test
  void aFloodIsRefusedByItsQueueWhileOthersStillFindMemory() {
    fallBehind();
    for (int i = 0; i < 36; i++) {
      assertEquals(i < 35 ? "" : TOO_MANY, putAndGet("/a/" + i, VALUE_BYTES, "x").error);
    }
    assertNotNull(putAndGet("/b/1", 10_000, "x").response);
    assertTrue(member.admission.refusedTotal(RefusalReason.WATCH_BACKLOG) > 0);
  }

  @Test
  void aWriteThatIsCancelledWhileItWaitsIsNeverProposed() {
    fallBehind();
    putAndGet("/a/3", 1, "x").close();
    member.admission.window().report(2, List.of());
    member.machine.run();
    assertFalse(exists("/a/3"));
    assertEquals(0, member.admission.window().outstanding());
  }

  @Test
  void aWriteThatWaitsForTheMemoryOfItsResponseIsNotInTheWindow() {
    var _ = fillTheMemory();
    assertNull(putAndGet("c", 1, "large").response);
    assertEquals(0, member.admission.window().outstanding());
  }

  @Test
  void aFloodThatHasUsedUpTheMemoryForRequestsRefusesNoOtherWrite() {
    member.admission.requests().newRequest(this).setArriving(2 << 20);
    assertNotNull(putAndGet("/b/1", 10_000, "x").response);
  }

  /// A lock without a lease writes twice: it grants a lease and then puts its key.
  @Test
  void aComposedCallIsNotRefusedAfterItsFirstWrite() {
    @SuppressWarnings("unchecked")
    var lock = (UnaryOperation<LockRequest>) services.operations().find("v3lockpb.Lock/Lock");
    LockRequest request = LockRequest.newBuilder().setName(key("lock")).build();
    // The lease is granted, and then raft has no room for the transaction.
    TestClient.Exchange call = connect(pipeline).call(lock, request);
    member.raft.accept = false;
    member.machine.run();
    assertEquals(RpcError.TIMEOUT.text(), call.error);

    assertEquals(TOO_MANY, connect(pipeline).call(lock, request).error);
  }

  /// A crowd of them filled the heap, although each came in a few kilobytes.
  @Test
  void transactionsOfManyOperationsCountAgainstThePool() {
    TxnRequest many = reads(100);
    TestClient.Exchange first = connect(pipeline).call(txn, many);
    assertEquals("", first.error);
    // Each takes 56 KB, so that 65 fill seven eighths of the pool.
    for (int i = 1; i < 65; i++) {
      assertEquals("", connect(pipeline).call(txn, many).error);
    }
    assertEquals(TOO_MANY, error(many));
    assertEquals("", error(reads(4)), "a small one");
    assertEquals(1, member.admission.refusedTotal(RefusalReason.REQUEST_MEMORY));
    first.close();
    assertEquals("", error(many));
  }

  private static TxnRequest reads(int count) {
    RequestOp read =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
            .build();
    return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(count, read)).build();
  }

  private String error(TxnRequest request) {
    TestClient.Exchange call = connect(pipeline).call(txn, request);
    member.machine.run();
    return call.error;
  }
}
