package dev.etcdj.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackgroundPacer;
import dev.etcdj.mvcc.backend.Bucket;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: background work gets all the idle time and a fifth of the time under contention,
/// pauses outside any transaction, and finishes. Method: a clock that the test moves.
final class BackgroundWorkTest {
  private static final long MILLI = 1_000_000;

  private final StoreFixture fixture = new StoreFixture();
  private final BackgroundPacer pacer = fixture.backend.pacer();
  private int pauses;

  /// Runs slices of 1 ms on one core for a second, and returns how many each job has run.
  private int[] slicesInASecond(int jobs) {
    List<BackgroundPacer.Job> all = Stream.generate(pacer::newJob).limit(jobs).toList();
    int[] slices = new int[jobs];
    for (int milli = 0; milli < 1_000; milli++) {
      int job = 0;
      while (job < jobs && !all.get(job).tryBeginSlice()) {
        job++;
      }
      fixture.nanos += MILLI;
      if (job < jobs) {
        all.get(job).endSlice();
        slices[job]++;
      }
    }
    return slices;
  }

  @Test
  void aJobGetsAllTheIdleTimeAndAFifthOfTheRest() {
    assertEquals(1_000, slicesInASecond(1)[0]);
    pacer.yieldTo(() -> true);
    assertEquals(200, slicesInASecond(1)[0]);
  }

  /// One job's slice falls into the pause of another, so together they get a quarter.
  @ParameterizedTest
  @ValueSource(ints = {2, 5})
  void concurrentJobsShareThatTime(int jobs) {
    pacer.yieldTo(() -> true);
    for (int slices : slicesInASecond(jobs)) {
      assertEquals(250.0 / jobs, slices, 2);
    }
  }

  @Test
  void aPauseEndsWithTheWritesOrAfterATenthOfASecond() {
    BackgroundPacer.Job job = pacer.newJob();
    pacer.yieldTo(() -> true);
    fixture.nanos += 60_000 * MILLI;
    job.endSlice();
    fixture.nanos += 99 * MILLI;
    assertFalse(job.tryBeginSlice());
    fixture.nanos += MILLI;
    assertTrue(job.tryBeginSlice());

    fixture.nanos += MILLI;
    job.endSlice();
    assertFalse(job.tryBeginSlice());
    pacer.yieldTo(() -> false);
    assertTrue(job.tryBeginSlice());
  }

  /// Writes four rows that each fill a slice, and has writes in progress from then on.
  private void contend(Runnable inEachPause) {
    for (int i = 0; i < 4; i++) {
      fixture.put("key", "v".repeat(1 << 20));
    }
    pacer.yieldTo(
        () -> {
          assertEquals(0, fixture.backend.openViews());
          pauses++;
          inEachPause.run();
          return true;
        });
  }

  @Test
  void aSnapshotPausesUntilItDelaysACompaction() {
    contend(() -> {});
    try (SlicedView view = fixture.store.openSlicedView()) {
      view.scan(Bucket.KEY, new byte[0], null, (_, _) -> true);
      assertEquals(5, pauses);

      var _ = fixture.compact(fixture.store.revision());
      view.scan(Bucket.KEY, new byte[0], null, (_, _) -> true);
      assertEquals(5, pauses);
    }
  }

  @Test
  void aHashPausesUnlessAPeerWaitsForIt() {
    contend(() -> {});
    HashResult hash = fixture.store.hash(0);
    assertEquals(4, pauses);
    assertEquals(hash, fixture.store.hashAtFullSpeed(0));
    assertEquals(4, pauses);
  }

  @Test
  void aHashFinishesAlthoughEachPauseWouldSeeACompaction() {
    contend(() -> fixture.compact(1 + pauses).isDone());
    assertEquals(2, fixture.store.hash(0).compactRevision());
    assertEquals(1, pauses);
  }
}
