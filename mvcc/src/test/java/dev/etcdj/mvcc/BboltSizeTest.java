package dev.etcdj.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: the size that the keys would have in etcd follows writes and compactions, and agrees
/// with a count of the stored rows. `testing/operations/conversion` compares it with real etcd.
class BboltSizeTest {
  private final StoreFixture fixture = new StoreFixture();

  private void putAll(int valueBytes) {
    for (int i = 0; i < 100; i++) {
      fixture.put("key" + i, "v".repeat(valueBytes));
    }
  }

  @Test
  void valuesOfHalfAPageTakeAPageEach() {
    putAll(2_100);
    assertEquals(100 * 4096, (double) fixture.store.bboltBytes(), 4096);
  }

  @Test
  void compactionsTakeOutWhatTheyRemove() {
    for (int round = 0; round < 3; round++) {
      putAll(2_100);
      putAll(100);
      var _ = fixture.compact(fixture.store.revision());
      fixture.finishCompaction();
    }
    long followed = fixture.store.bboltBytes();
    assertTrue(followed > 100 * 100 && followed < 100 * 250, followed + " bytes");
    fixture.sync();
    fixture.restart();
    assertEquals(followed, fixture.store.bboltBytes());
  }
}
