package dev.etcdj.mvcc;

import static dev.etcdj.mvcc.StoreFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import org.junit.jupiter.api.Test;

/// Guarantee: a chunk holds the keys that a range with the same limit holds, and says whether more
/// follow at its revision.
final class RangeChunkTest {
  @Test
  void moreIsDecidedAtTheRevisionThatIsRead() {
    StoreFixture fixture = new StoreFixture();
    for (int i = 0; i < 5; i++) {
      fixture.put("k" + i, "value");
    }
    long revision = fixture.store.revision();
    fixture.delete("k4", "");
    fixture.put("k5", "later");

    for (int limit = 1; limit <= 6; limit++) {
      RangeQuery query =
          RangeQuery.of(bytes("k"), bytes("l")).withRevision(revision).withLimit(limit);
      RangeResult chunk = fixture.store.rangeChunk(query, Long.MAX_VALUE, false);
      assertArrayEquals(fixture.store.range(query).kvs().toArray(), chunk.kvs().toArray());
      assertEquals(limit < 5, chunk.more());
      assertEquals(Math.min(limit, 5), chunk.count());
    }
  }
}
