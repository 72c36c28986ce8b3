package dev.etcdj.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Guarantee: the estimate is within a few percent of what the index takes, however the keys and
/// their changes are distributed. Method: the same changes go into a real index.
class IndexEstimateTest {
  private static final int LEASED_BYTES = 1_000;

  private final KeyIndex index = new KeyIndex();
  private final IndexEstimate estimate = new IndexEstimate(_ -> LEASED_BYTES);
  private long revision = 1;

  private void put(String key, long lease) {
    byte[] bytes = key.getBytes(UTF_8);
    revision++;
    KeyIndex.Put put = index.put(bytes, revision, 0, 1_000 + (int) (revision % 200));
    byte[] row =
        WireKeyValue.encode(bytes, put.create(), revision, put.version(), ByteString.EMPTY, lease);
    estimate.add(RevisionKey.encode(revision, 0, false), row, row.length);
  }

  private void putMany(int keys) {
    for (int i = 0; i < keys; i++) {
      put("/services/registry/instances/" + i, 0);
    }
  }

  private void assertClose() {
    assertEquals((double) index.bytes(), (double) estimate.bytes(), index.bytes() * 0.05);
  }

  @Test
  void manyKeysWithAndWithoutChanges() {
    putMany(100_000);
    assertClose();
    putMany(50_000);
    assertClose();
  }

  @Test
  void keysThatShareMuchOrLittleInRandomOrder() {
    Random random = new Random(1);
    for (int stem : new int[] {0, 40, 200, 300}) {
      for (int i = 0; i < 40_000; i++) {
        put("/" + random.nextInt(500) + "n".repeat(stem) + Long.toHexString(random.nextLong()), 0);
      }
      assertClose();
    }
  }

  @Test
  void deletedKeysAndKeysThatCameBack() {
    putMany(50_000);
    for (int i = 0; i < 50_000; i++) {
      byte[] key = ("/services/registry/instances/" + i).getBytes(UTF_8);
      index.delete(key, ++revision, 0);
      byte[] row = WireKeyValue.encode(key, 0, 0, 0, ByteString.EMPTY, 0);
      estimate.add(RevisionKey.encode(revision, 0, true), row, row.length);
    }
    assertClose();
    putMany(25_000);
    assertClose();
  }

  @Test
  void aFewLongKeysAmongMany() {
    putMany(100_000);
    for (int i = 0; i < 5; i++) {
      put("k".repeat(1 << 20) + i, 0);
    }
    assertClose();
  }

  @Test
  void oneKeyWithMostOfTheChanges() {
    putMany(50_000);
    for (int i = 0; i < 200_000; i++) {
      put("lock", 0);
    }
    assertEquals((double) index.bytes(), (double) estimate.bytes(), index.bytes() * 0.08);
  }

  @Test
  void aLeaseCountsWhileTheKeyHasIt() {
    put("a", 7);
    assertEquals(index.bytes() + LEASED_BYTES, estimate.bytes());
    put("a", 0);
    assertClose();
  }
}
