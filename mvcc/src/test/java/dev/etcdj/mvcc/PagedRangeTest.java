package dev.etcdj.mvcc;

import static dev.etcdj.mvcc.StoreFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeQuery.SortOrder;
import dev.etcdj.mvcc.txn.RangeQuery.SortTarget;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Guarantee: a range in pages is the range at one revision, and no read takes more heap than its
/// caller allows.
final class PagedRangeTest {
  private static final RangeQuery ALL = RangeQuery.of(bytes("k"), bytes("l"));

  private final StoreFixture fixture = new StoreFixture();
  private final KvStore store = fixture.store;
  private final Random random = new Random(1);

  PagedRangeTest() {
    for (int i = 0; i < 300; i++) {
      overwrite();
    }
  }

  private void overwrite() {
    fixture.put(
        "k" + random.nextInt(200), ("" + random.nextInt(10)).repeat(random.nextInt(10_000)));
  }

  @Test
  void pagesHoldWhatTheRangeHeldWhileWritesGoOn() {
    for (int i = 0; i < 100; i++) {
      RangeQuery query =
          ALL.withSort(
                  SortTarget.values()[random.nextInt(5)], SortOrder.values()[random.nextInt(3)])
              .withLimit(random.nextBoolean() ? 0 : random.nextInt(200))
              .withKeysOnly(random.nextInt(4) == 0)
              .withModRevisions(random.nextBoolean() ? 0 : random.nextInt(300), 0);
      RangeResult expected = store.range(query);
      PagedRange paged = store.pageRange(query, Long.MAX_VALUE);
      List<byte[]> found = new ArrayList<>();
      PagedRange.Cursor pages = paged.cursor();
      for (List<byte[]> page = pages.nextPage(); !page.isEmpty(); page = pages.nextPage()) {
        found.addAll(page);
        overwrite();
      }
      assertArrayEquals(expected.kvs().toArray(), found.toArray(), query::toString);
      assertEquals(expected.count(), paged.count());
      assertEquals(expected.more(), paged.more());
      assertEquals(
          found.stream().mapToLong(kv -> CodedOutputStream.computeByteArraySize(2, kv)).sum(),
          paged.fieldBytes());
    }
  }

  @Test
  void aCompactionEndsThePages() {
    for (RangeQuery query : List.of(ALL, ALL.withSort(SortTarget.MOD, SortOrder.ASCEND))) {
      PagedRange.Cursor paged = store.pageRange(query, Long.MAX_VALUE).cursor();
      assertFalse(paged.nextPage().isEmpty());
      overwrite();
      var _ = fixture.compact(store.revision());
      assertEquals(
          RpcError.COMPACTED.text(), assertThrows(EtcdException.class, paged::nextPage).text());
    }
  }

  @Test
  void aReadEndsAtItsBudget() {
    assertThrows(ReadTooLargeException.class, () -> store.range(ALL, 100_000));
    assertThrows(ReadTooLargeException.class, () -> store.openRange(ALL, 1_000));
    assertEquals(store.keyCount(), store.pageRange(ALL, 1_000).count());
    RangeResult chunk = store.rangeChunk(ALL, 1, true);
    assertEquals(1, chunk.kvs().size());
    assertTrue(chunk.more());
    assertEquals(store.keyCount(), chunk.count());
  }

  @Test
  void sortingWithALimitKeepsOnlyTheFirst() {
    for (SortTarget target : SortTarget.values()) {
      RangeQuery sorted = ALL.withSort(target, SortOrder.DESCEND);
      long budget = target == SortTarget.VALUE ? 50_000 : 1_000;
      assertThrows(ReadTooLargeException.class, () -> store.pageRange(sorted, budget));
      assertArrayEquals(
          store.range(sorted).kvs().subList(0, 3).toArray(),
          store.pageRange(sorted.withLimit(3), budget).cursor().nextPage().toArray());
    }
  }

  @Test
  void aDeletionOfManyKeysTellsEachOfThem() {
    for (int i = 0; i < 2_500; i++) {
      fixture.put("m%04d".formatted(i), "v");
    }
    assertEquals(2_500, fixture.delete("m", "n").deleted());
    List<StoreEvent> stored = new ArrayList<>();
    store.changesOf(store.revision(), 0, Long.MAX_VALUE, stored::add);
    for (int i = 0; i < 2_500; i++) {
      StoreEvent told = fixture.events.getLast().get(i);
      assertEquals(bytes("m%04d".formatted(i)), told.key());
      assertEquals(stored.get(i).revision(), told.revision());
      assertTrue(told.delete());
    }
  }

  @Test
  void largeEntriesFillAMemtableHoweverLittleTheyChange() {
    fixture.sync();
    fixture.write(
        write -> {
          write.batch().setEntryBytes(64 << 20);
          return write.put(new TxnOp.Put(bytes("k"), bytes("v"), 0, false, false, false));
        });
    assertTrue(fixture.backend.isCommitting());
  }
}
