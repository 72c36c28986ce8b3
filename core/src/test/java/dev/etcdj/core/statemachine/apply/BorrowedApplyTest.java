package dev.etcdj.core.statemachine.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: `wal-sync` applies only entries that are known to be quick, so no fsync waits for a
/// long one. Method: the test takes the turns of the borrowed thread and of the loop's own.
class BorrowedApplyTest {

  private static final ByteString KEY = ByteString.copyFromUtf8("a");
  private static final ByteString END = ByteString.copyFromUtf8("b");

  private final Machine machine = new Machine().bootstrap();

  private static InternalRaftRequest.Builder request() {
    return InternalRaftRequest.newBuilder().setID(1);
  }

  private static InternalRaftRequest.Builder txn(ByteString compareEnd, ByteString rangeEnd) {
    var range = RangeRequest.newBuilder().setKey(KEY).setRangeEnd(rangeEnd);
    return request()
        .setTxn(
            TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(KEY).setRangeEnd(compareEnd))
                .addSuccess(
                    RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(KEY)))
                .addFailure(RequestOp.newBuilder().setRequestRange(range)));
  }

  private boolean isAppliedByBorrower(InternalRaftRequest.Builder request) {
    long index = machine.applier.appliedIndex() + 1;
    Bytes data = Bytes.wrap(request.build().toByteArray());
    Entry entry = new Entry(machine.applier.appliedTerm(), index, EntryType.NORMAL, data);
    assertFalse(machine.loop.isNextIterationLong());
    assertTrue(
        machine.loop.offer(new ApplyTask.Entries(List.of(entry), EntryTimes.UNKNOWN, () -> {})));
    assertTrue(machine.loop.doShortWork());
    boolean applied = machine.applier.appliedIndex() == index;
    assertEquals(!applied, machine.loop.isNextIterationLong());
    machine.loop.doWork();
    assertEquals(index, machine.applier.appliedIndex());
    return applied;
  }

  @Test
  void writesOfSingleKeysAreApplied() {
    assertTrue(isAppliedByBorrower(request().setPut(PutRequest.newBuilder().setKey(KEY))));
    assertTrue(isAppliedByBorrower(txn(ByteString.EMPTY, ByteString.EMPTY)));
    assertTrue(
        isAppliedByBorrower(request().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(KEY))));
  }

  @Test
  void workThatGrowsWithTheStoreIsLeftToTheApplyLoop() {
    var prefix = DeleteRangeRequest.newBuilder().setKey(KEY).setRangeEnd(END);
    assertFalse(isAppliedByBorrower(request().setDeleteRange(prefix)));
    assertFalse(isAppliedByBorrower(txn(END, ByteString.EMPTY)));
    assertFalse(isAppliedByBorrower(txn(ByteString.EMPTY, END)));
    assertFalse(
        isAppliedByBorrower(request().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1))));
    assertFalse(isAppliedByBorrower(InternalRaftRequest.newBuilder()));
  }

  @Test
  void aTaskBetweenEntriesIsLeftToTheApplyLoop() {
    var task = machine.loop.runBetweenEntries(point -> point);
    assertTrue(machine.loop.doShortWork());
    assertFalse(task.isDone());
    machine.loop.doWork();
    assertTrue(task.isDone());
  }
}
