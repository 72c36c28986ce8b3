package dev.etcdj.core.statemachine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The keys of leases behave like a sorted map from key to lease, while the blocks that hold them
/// split and disappear. `-Dseed=` replays a failure.
class AttachedKeysTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final long[] LEASES = {1, 2, 256, -1, Long.MIN_VALUE, Long.MAX_VALUE};

  private final AttachedKeys attached = new AttachedKeys();
  private final Map<ByteString, Long> model =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private final Random random = new Random(SEED);

  @ParameterizedTest
  @ValueSource(ints = {8, 100, 10_000})
  void matchesASortedMap(int maxKeyBytes) {
    int count = Math.min(1_500, 4_000_000 / maxKeyBytes);
    List<ByteString> keys = Stream.generate(() -> randomKey(maxKeyBytes)).limit(count).toList();
    for (int round = 0; round < 12; round++) {
      for (int i = 0; i < keys.size(); i++) {
        ByteString key = keys.get(random.nextInt(keys.size()));
        long lease = random.nextInt(5) == 0 ? 0 : LEASES[random.nextInt(LEASES.length)];
        attached.attach(key, lease);
        model.put(key, lease);
      }
      assertMatches(keys);
      for (long lease : LEASES) {
        if (round % 4 == 3 || random.nextInt(3) == 0) {
          List<ByteString> expected = modelKeysOf(lease);
          assertEquals(expected, attached.detachAll(lease), "seed " + SEED);
          expected.forEach(model::remove);
          assertMatches(keys);
        }
      }
    }
  }

  @Test
  void aKeyDoesNotMatchALongerKey() {
    attached.attach(ByteString.copyFromUtf8("ab"), 7);

    assertEquals(0, attached.leaseOf(ByteString.copyFromUtf8("a")));
    assertEquals(7, attached.leaseOf(ByteString.copyFromUtf8("ab")));
    assertEquals(0, attached.leaseOf(ByteString.copyFromUtf8("ab\0")));
  }

  private void assertMatches(List<ByteString> keys) {
    for (ByteString key : keys) {
      assertEquals(model.getOrDefault(key, 0L), attached.leaseOf(key), "seed " + SEED);
    }
    for (long lease : LEASES) {
      List<ByteString> expected = modelKeysOf(lease);
      assertEquals(expected, attached.keysOf(lease), "seed " + SEED);
      assertEquals(expected.size(), attached.countOf(lease), "seed " + SEED);
      assertEquals(expected.stream().mapToLong(ByteString::size).sum(), attached.keyBytesOf(lease));
      ByteString from = ByteString.EMPTY;
      for (ByteString key : expected) {
        assertEquals(key, attached.ceilingKey(lease, from), "seed " + SEED);
        from = key.concat(ByteString.copyFrom(new byte[1]));
      }
      assertNull(attached.ceilingKey(lease, from), "seed " + SEED);
      if (!expected.isEmpty()) {
        assertEquals(commonPrefix(expected), attached.commonPrefixOf(lease), "seed " + SEED);
      }
    }
  }

  private static ByteString commonPrefix(List<ByteString> keys) {
    ByteString prefix = keys.getFirst();
    for (ByteString key : keys) {
      while (!key.startsWith(prefix)) {
        prefix = prefix.substring(0, prefix.size() - 1);
      }
    }
    return prefix;
  }

  @Test
  void leasesHaveTheirOwnPrefixesAcrossBlocks() {
    for (long lease : LEASES) {
      for (int i = 1_000; i < 2_000; i++) {
        attached.attach(ByteString.copyFromUtf8(lease + "/" + i), lease);
      }
    }
    attached.attach(ByteString.copyFromUtf8("256/1"), 256);

    for (long lease : LEASES) {
      assertEquals(lease + "/1", attached.commonPrefixOf(lease).toStringUtf8());
    }
    assertEquals(List.of(256L), attached.withMostKeys(1));
  }

  private List<ByteString> modelKeysOf(long lease) {
    return model.entrySet().stream()
        .filter(entry -> entry.getValue() == lease)
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Uses three byte values, so that short keys are often prefixes of each other.
  private ByteString randomKey(int maxBytes) {
    byte[] key = new byte[1 + random.nextInt(maxBytes)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(3) - 1);
    }
    return ByteString.copyFrom(key);
  }
}
