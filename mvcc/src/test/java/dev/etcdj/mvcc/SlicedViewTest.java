package dev.etcdj.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.compaction.CompactionMarks;
import dev.etcdj.proto.check.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Guarantee: a sliced view shows one moment of the store, whatever is written and compacted while
/// it is read, and its visitor runs outside any transaction. Method: comparison with an ordinary
/// view of a second store that has the same history.
class SlicedViewTest {
  private final StoreFixture fixture = new StoreFixture(100);

  /// More rows and more bytes than one slice takes.
  private static void write(StoreFixture to, int changes) {
    for (int i = 0; i < changes; i++) {
      if (i % 7 == 6) {
        to.delete("key" + (i - 3) % 900, "");
      } else {
        to.put("key" + i % 900, "v".repeat(i % 300 == 0 ? 100_000 : i % 50));
      }
      to.backend.doWork();
    }
  }

  private static List<String> rows(ReadView view, Runnable afterEach) {
    List<String> rows = new ArrayList<>();
    view.scan(
        Bucket.KEY,
        new byte[0],
        null,
        (key, value) -> {
          afterEach.run();
          return rows.add(HexFormat.of().formatHex(key) + value.length + Arrays.hashCode(value));
        });
    return rows;
  }

  private static List<String> rows(StoreFixture of) {
    try (ReadView view = of.backend.read()) {
      return rows(view, () -> {});
    }
  }

  private void compactionStep() {
    fixture.nanos += 10_000_000;
    fixture.store.doWork();
    fixture.backend.doWork();
  }

  @Test
  void laterWritesAreNotSeenAndALaterCompactionWaits() {
    write(fixture, 5_000);
    List<String> expected = rows(fixture);
    CompletableFuture<Void> compaction;
    try (SlicedView view = fixture.store.openSlicedView()) {
      write(fixture, 1_000);
      assertFalse(view.delaysCompaction());
      compaction = fixture.compact(fixture.store.revision());
      assertTrue(view.delaysCompaction());
      assertEquals(expected, rows(view, this::compactionStep));
      assertEquals(expected, rows(view, () -> assertEquals(0, fixture.backend.openViews())));
      assertEquals(-1, CompactionMarks.read(view).scheduled());
      assertFalse(compaction.isDone());
      assertEquals(Long.MAX_VALUE, fixture.store.nanosUntilDue());
    }
    fixture.finishCompaction();
    assertTrue(compaction.isDone());
  }

  @Test
  void aCompactionThatIsUnderWayGoesOnAndDoesNotChangeTheView() {
    StoreFixture reference = new StoreFixture();
    for (StoreFixture each : List.of(fixture, reference)) {
      write(each, 5_000);
      var _ = each.compact(4_000);
    }
    reference.finishCompaction();
    compactionStep();
    try (SlicedView view = fixture.store.openSlicedView()) {
      write(fixture, 1_000);
      List<Integer> lengths = new ArrayList<>();
      view.scanHeads(new byte[0], null, (_, head) -> lengths.add(head.valueLength()));
      assertEquals(rows(reference).size(), lengths.size());
      assertEquals(rows(reference), rows(view, this::compactionStep));
      assertTrue(fixture.store.compactionIdle().isDone());
      fixture.pruneIndex();
      assertEquals(rows(reference), rows(view, () -> {}));
    }
  }

  @Test
  void viewsThatOverlapDoNotStopCompaction() {
    write(fixture, 2_000);
    SlicedView older = fixture.store.openSlicedView();
    var _ = fixture.compact(1_500);
    try (SlicedView newer = fixture.store.openSlicedView()) {
      List<String> expected = rows(newer, () -> {});
      CompletableFuture<Void> last = fixture.compact(1_900);
      older.close();
      assertEquals(expected, rows(newer, this::compactionStep));
      assertEquals(expected, rows(fixture));
      assertFalse(last.isDone());
    }
    fixture.finishCompaction();
  }

  @Test
  void aStoreThatIsClosedMeanwhileFailsTheScan() {
    write(fixture, 3_000);
    try (SlicedView view = fixture.store.openSlicedView()) {
      assertThrows(StorageException.class, () -> rows(view, fixture.store::close));
    }
  }
}
