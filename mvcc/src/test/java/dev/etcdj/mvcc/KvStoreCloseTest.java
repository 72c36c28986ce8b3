package dev.etcdj.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/// Guarantee: while another store takes a closed one's place in the same backend (RAFT-155), a
/// reader of the old one gets the old contents or an error that clients retry, never an answer made
/// of half the rows; and its compaction touches nothing any more.
class KvStoreCloseTest {
  private static final RangeQuery EVERYTHING =
      RangeQuery.of(ByteString.copyFromUtf8("a"), ByteString.copyFrom(new byte[1]));

  private final StoreFixture fixture = new StoreFixture();

  private void removeRow(long main) {
    WriteBatch batch = fixture.backend.begin();
    batch.delete(Bucket.KEY, RevisionKey.encode(main, 0, false));
    batch.publish();
  }

  @Test
  void aReaderThatFindsRowsGoneIsRefused() {
    fixture.put("a", "1");
    fixture.put("b", "2");
    fixture.store.close();
    assertEquals(2, fixture.store.range(EVERYTHING).count());
    removeRow(2);
    EtcdException refused =
        assertThrows(EtcdException.class, () -> fixture.store.range(EVERYTHING));
    assertEquals(RpcError.LEADER_CHANGED.text(), refused.text());
    assertThrows(EtcdException.class, () -> fixture.store.hash(0));
    assertThrows(EtcdException.class, fixture.store::hashAll);
  }

  @Test
  void aDiscardedIndexIsNotTakenForAnEmptyStore() {
    fixture.put("a", "1");
    KvStore store = fixture.store;
    store.close();
    store.discardIndex();
    assertEquals(0, store.tombstoneBytes(ByteString.copyFromUtf8("a"), ByteString.EMPTY));
    assertThrows(EtcdException.class, () -> store.range(EVERYTHING));
    assertThrows(EtcdException.class, () -> store.openRange(EVERYTHING, Long.MAX_VALUE));
    assertThrows(EtcdException.class, () -> store.hash(0));
    assertThrows(
        EtcdException.class,
        () -> store.deletionHeapBytes(EVERYTHING.key(), EVERYTHING.rangeEnd(), Long.MAX_VALUE));
  }

  @Test
  void missingRowsOfAnOpenStoreAreOurBug() {
    fixture.put("a", "1");
    removeRow(2);
    assertThrows(InvariantViolation.class, () -> fixture.store.range(EVERYTHING));
  }

  @Test
  void compactionEndsWithTheStore() {
    fixture.put("a", "1");
    fixture.put("a", "2");
    WriteTxn write = fixture.store.beginWrite();
    var _ = fixture.store.compact(3, write.batch());
    write.commit();
    fixture.store.close();
    fixture.nanos += 1_000_000_000L;
    assertFalse(fixture.store.doWork());
    assertEquals(Long.MAX_VALUE, fixture.store.nanosUntilDue());
  }

  /// Whoever waits for rows to go is told, wherever the compaction stands: under way, behind that
  /// one, merged with the next, or not published.
  @Test
  void whoeverWaitsForACompactionIsRefused() {
    StoreFixture slow = new StoreFixture(2);
    for (int i = 0; i < 9; i++) {
      slow.put("a", "" + i);
    }
    CompletableFuture<Void> running = slow.compact(5);
    assertTrue(slow.store.doWork());
    CompletableFuture<Void> merged = slow.compact(6);
    CompletableFuture<Void> waiting = slow.compact(7);
    CompletableFuture<Void> unpublished = slow.store.compact(8, slow.backend.begin());
    slow.store.close();
    for (CompletableFuture<Void> each :
        List.of(running, merged, waiting, unpublished, slow.store.compactionIdle())) {
      assertTrue(each.isDone());
      Throwable why = assertThrows(CompletionException.class, each::join).getCause();
      assertEquals(
          RpcError.LEADER_CHANGED.text(), assertInstanceOf(EtcdException.class, why).text());
    }
  }

  @Test
  void aCompactionThatWasDoneStaysDone() {
    fixture.put("a", "1");
    CompletableFuture<Void> done = fixture.compact(2);
    fixture.finishCompaction();
    fixture.store.close();
    done.join();
    fixture.store.compactionIdle().join();
  }
}
