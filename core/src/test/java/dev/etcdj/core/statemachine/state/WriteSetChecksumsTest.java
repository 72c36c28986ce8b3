package dev.etcdj.core.statemachine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import org.junit.jupiter.api.Test;

/// Guarantee: the same effects give the same differences, wherever a member began, and others do
/// not; a long way back only multiples of 1024 are known.
class WriteSetChecksumsTest {
  private final MemoryBackend backend = new MemoryBackend(Machine.options());
  private final WriteSetChecksums early = new WriteSetChecksums();
  private final WriteSetChecksums late = new WriteSetChecksums();

  private WriteBatch put(Bucket bucket, String key, String value) {
    WriteBatch batch = backend.begin();
    batch.put(bucket, key.getBytes(), value.getBytes());
    return batch;
  }

  private static long between(WriteSetChecksums sums, long low, long high) {
    return sums.sumAt(high) - sums.sumAt(low);
  }

  @Test
  void theyCanBeComparedWhereverAMemberBegan() {
    late.restart(50);
    for (int i = 1; i <= 100; i++) {
      early.add(i, put(Bucket.KEY, "k" + i, "v"));
      if (i > 50) {
        late.add(i, put(Bucket.KEY, "k" + i, i == 90 ? "w" : "v"));
      }
    }
    assertEquals(between(early, 50, 89), between(late, 50, 89));
    assertNotEquals(between(early, 89, 90), between(late, 89, 90));
    assertEquals(between(early, 90, 100), between(late, 90, 100));
    assertFalse(late.hasSumAt(49));
    assertEquals(50, late.nearestRetainedIndex(10));
  }

  @Test
  void whatIsDoneCountsAndTheOrderToo() {
    early.add(1, put(Bucket.KEY, "a", "v"));
    early.add(2, put(Bucket.KEY, "b", "v"));
    late.add(1, put(Bucket.KEY, "b", "v"));
    late.add(2, put(Bucket.KEY, "a", "v"));
    assertNotEquals(between(early, 0, 2), between(late, 0, 2));
    late.restart(0);
    WriteBatch deletion = backend.begin();
    deletion.delete(Bucket.KEY, "a".getBytes());
    late.add(1, deletion);
    assertNotEquals(between(early, 0, 1), between(late, 0, 1));
  }

  @Test
  void theTimeToLiveIsAMembersOwnAffair() {
    early.add(1, put(Bucket.LEASE, "a", "5"));
    late.add(1, put(Bucket.LEASE, "a", "7"));
    assertEquals(between(early, 0, 1), between(late, 0, 1));
  }

  /// CLUS-41
  @Test
  void soAreTheFirstNamesOfTheOthers() {
    early.add(1, put(Bucket.MEMBERS, "id", "0"));
    late.add(1, put(Bucket.MEMBERS, "id", "m1"));
    assertEquals(between(early, 0, 1), between(late, 0, 1));
  }

  @Test
  void longAgoOnlyMultiplesAreKnown() {
    long last = WriteSetChecksums.RECENT + 10L * WriteSetChecksums.STRIDE;
    WriteBatch one = put(Bucket.KEY, "k", "v");
    for (long i = 1; i <= last; i++) {
      early.add(i, one);
    }
    assertTrue(early.hasSumAt(last - WriteSetChecksums.RECENT + 1));
    assertFalse(early.hasSumAt(5));
    assertTrue(early.hasSumAt(2 * WriteSetChecksums.STRIDE));
    assertEquals(
        WriteSetChecksums.STRIDE, early.nearestRetainedIndex(WriteSetChecksums.STRIDE + 5));
    assertEquals(0, early.nearestRetainedIndex(5));
    late.add(1, one);
    for (long i = 2; i <= WriteSetChecksums.STRIDE; i++) {
      late.add(i, one);
    }
    assertEquals(
        between(early, 0, WriteSetChecksums.STRIDE), between(late, 0, WriteSetChecksums.STRIDE));
  }

  @Test
  void aGapBeginsAnew() {
    early.add(1, put(Bucket.KEY, "k", "v"));
    early.add(5, put(Bucket.KEY, "k", "v"));
    assertFalse(early.hasSumAt(1));
    assertTrue(early.hasSumAt(5));
    assertEquals(5, early.lastIndex());
  }
}
