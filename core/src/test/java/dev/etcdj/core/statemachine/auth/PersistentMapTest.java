package dev.etcdj.core.statemachine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Guarantee: each version of the map equals a map that is sorted by UTF-8 bytes, whatever is done
/// to later versions. `-Dseed=` replays a failure.
class PersistentMapTest {
  private static final long SEED = Long.getLong("seed", 1);

  /// UTF-16 puts the last two in the other order.
  private static final int[] LETTERS = {'a', 'b', 0xe9, 0xfffd, 0x1f600, 0x1f601};

  @Test
  void everyVersionMatchesASortedMap() {
    Random random = new Random(SEED);
    TreeMap<String, Integer> model =
        new TreeMap<>(
            Comparator.comparing(
                ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator()));
    PersistentMap<Integer> map = new PersistentMap<>();
    List<Map<String, Integer>> versions = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (int step = 0; step < 3_000; step++) {
      StringBuilder letters = new StringBuilder();
      random
          .ints(random.nextInt(4), 0, LETTERS.length)
          .forEach(at -> letters.appendCodePoint(LETTERS[at]));
      String key = letters.toString();
      Integer value = random.nextInt(3) == 0 ? null : step;
      assertEquals(model.get(key), map.get(key), "seed " + SEED);
      map = map.with(key, value);
      model.compute(key, (_, _) -> value);
      assertEquals(model.size(), map.size(), "seed " + SEED);
      versions.add(map);
      expected.add(model.toString());
    }
    assertEquals(expected, versions.stream().map(Map::toString).toList(), "seed " + SEED);
  }
}
