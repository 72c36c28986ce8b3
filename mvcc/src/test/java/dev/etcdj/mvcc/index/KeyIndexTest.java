package dev.etcdj.mvcc.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the index tells of every key and revision what a list of all changes tells, in views
/// taken at any time, whatever is written or pruned later.
///
/// Method: random changes to the index and to a model, a sorted map of key → changes; views are
/// kept and compared with the model as it was. Replay: the seed is the parameter.
class KeyIndexTest {

  private record Change(long main, int sub, long create, long version) {}

  /// The lengths of the prefixes that many keys have in common, around the longest that is shared.
  private static final int[] STEMS = {0, 1, 30, LeafKeys.MAX_SHARED - 4, LeafKeys.MAX_SHARED};

  private static final byte[] LETTERS = {0, 0x7f, (byte) 0x80, (byte) 0xff};

  private static final Change NEVER = new Change(0, 0, 0, 0);

  private final TreeMap<byte[], List<Change>> model = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<Integer, byte[]> pool = new HashMap<>();
  private final KeyIndex index = new KeyIndex();
  private long main = 1;
  private long pruned = -1;
  private boolean sharesPrefixes;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 13})
  void tellsWhatTheChangesTell(long seed) {
    Random random = new Random(seed);
    int keys = seed % 2 == 0 ? 40 : 4000;
    int longest = seed % 3 == 0 ? 3000 : 12;
    sharesPrefixes = seed > 6;
    List<Snapshot> snapshots = new ArrayList<>();
    for (int round = 0; round < 250; round++) {
      // Revisions grow through every width of a column.
      main += 1 + (seed % 4 == 3 ? 1L << round / 5 : 0);
      int writes = random.nextInt(20) == 0 ? 600 : 1 + random.nextInt(4);
      for (int sub = 0; sub < writes; sub++) {
        change(random, key(random, keys, longest), sub);
      }
      if (round % 100 == 99) {
        deleteMostKeys(random, writes);
        prune(main, random);
      } else if (random.nextInt(20) == 0) {
        prune(pruned + random.nextLong(main - pruned + 1), random);
      }
      IndexView view = index.freeze();
      if (round % 8 == 0) {
        TreeCheck.of(view);
      }
      verify(random, view, model, keys, longest);
      if (round % 40 == 18) {
        snapshots.add(new Snapshot(view, copyOf(model), pruned, main));
      }
    }
    IndexView rebuilt = rebuilt(random);
    TreeCheck.of(rebuilt);
    for (int i = 0; i < 20; i++) {
      verify(random, rebuilt, model, keys, longest);
    }
    for (Snapshot old : snapshots) {
      main = old.main;
      pruned = old.pruned;
      verify(random, old.view, old.model, keys, longest);
    }
  }

  /// The next prune then merges leaves, and removes keys that others share their prefixes with.
  private void deleteMostKeys(Random random, int firstSub) {
    int sub = firstSub;
    for (Map.Entry<byte[], List<Change>> entry : model.entrySet()) {
      if (random.nextInt(8) > 0 && entry.getValue().getLast().version > 0) {
        assertTrue(index.delete(entry.getKey(), main, sub));
        entry.getValue().add(new Change(main, sub++, 0, 0));
      }
    }
  }

  /// Loads the changes as a start does, without some of those that a compaction removes.
  private IndexView rebuilt(Random random) {
    TreeMap<Change, byte[]> rows =
        new TreeMap<>(Comparator.comparingLong(Change::main).thenComparingInt(Change::sub));
    model.forEach(
        (key, changes) -> {
          int visible = changes.indexOf(seen(changes, pruned));
          changes.stream()
              .skip(random.nextInt(Math.max(0, visible) + 1))
              .forEach(c -> rows.put(c, key));
        });
    KeyIndex loaded = new KeyIndex();
    rows.forEach((c, key) -> loaded.load(key, c.main, c.sub, c.create, c.version, 0));
    loaded.trim();
    return loaded.freeze();
  }

  private record Snapshot(
      IndexView view, TreeMap<byte[], List<Change>> model, long pruned, long main) {}

  @Test
  void emptiesAndFillsAgain() {
    for (int round = 0; round < 3; round++) {
      for (int i = 0; i < 10_000; i++) {
        index.put(("key" + i).getBytes(StandardCharsets.US_ASCII), ++main, 0, i);
      }
      assertEquals(10_000, index.freeze().count(IndexRange.all(), IndexView.NEWEST));
      for (int i = 0; i < 10_000; i++) {
        assertTrue(index.delete(("key" + i).getBytes(StandardCharsets.US_ASCII), ++main, 0));
        assertFalse(index.delete(("key" + i).getBytes(StandardCharsets.US_ASCII), main, 0));
      }
      index.beginPrune(main);
      while (index.pruneStep(3)) {
        // Until the pass is over.
      }
      IndexView view = index.freeze();
      assertEquals(0, view.count(IndexRange.all(), IndexView.NEWEST));
      assertEquals(0, TreeCheck.of(view).keys);
      assertEquals(0, view.count(IndexRange.all(), main - 1), "pruned");
    }
  }

  /// A compaction that a crash cut off has removed the oldest rows only.
  @Test
  void isRebuiltFromWhatACompactionLeft() {
    byte[] key = {'k'};
    index.load(key, 20, 0, 7, 5, 0);
    index.load(key, 21, 3, 7, 6, 0);
    index.load(key, 25, 0, 0, 0, 0);
    index.load(key, 26, 0, 26, 1, 0);
    index.load(key, 27, 0, 26, 2, 0);
    assertEquals(
        List.of("20_0 7v5", "21_3 7v6", "none", "26_0 26v1", "27_0 26v2"),
        List.of(at(key, 20), at(key, 24), at(key, 25), at(key, 26), at(key, 30)));
    assertEquals("none", at(key, 19));
  }

  @Test
  void forgetsWhatIsOlderThanAGap() {
    byte[] key = {'k'};
    index.load(key, 10, 0, 7, 2, 0);
    index.load(key, 11, 0, 7, 3, 0);
    index.load(key, 20, 0, 7, 9, 0);
    index.load(key, 21, 0, 7, 10, 0);
    assertEquals(
        List.of("none", "20_0 7v9", "21_0 7v10"), List.of(at(key, 12), at(key, 20), at(key, 21)));
    TreeCheck.of(index.freeze());
  }

  private String at(byte[] key, long revision) {
    IndexEntry entry = new IndexEntry();
    return index.working().find(key, revision, entry)
        ? "%d_%d %dv%d".formatted(entry.modMain(), entry.modSub(), entry.create(), entry.version())
        : "none";
  }

  private void change(Random random, byte[] key, int sub) {
    List<Change> changes = model.getOrDefault(key, new ArrayList<>());
    Change last = changes.isEmpty() ? NEVER : changes.getLast();
    boolean live = last.version > 0;
    if (random.nextInt(3) == 0) {
      assertEquals(live, index.delete(key, main, sub));
      if (live) {
        changes.add(new Change(main, sub, 0, 0));
      }
      return;
    }
    Change next =
        live
            ? new Change(main, sub, last.create, last.version + 1)
            : new Change(main, sub, main, 1);
    KeyIndex.Put put = index.put(key, main, sub, (int) (main * 31 + sub) % 700);
    assertEquals(next.create, put.create());
    assertEquals(next.version, put.version());
    assertEquals(!live, put.created());
    assertEquals(live ? last.main : 0, put.previousMain());
    assertEquals(live ? last.sub : 0, put.previousSub());
    changes.add(next);
    model.put(key, changes);
  }

  private void prune(long revision, Random random) {
    pruned = Math.max(pruned, revision);
    index.beginPrune(pruned);
    while (index.pruneStep(1 + random.nextInt(20))) {
      index.freeze();
    }
    TreeCheck left = TreeCheck.of(index.working());
    assertEquals(model.values().stream().filter(this::isKept).count(), left.keys);
    assertEquals(model.values().stream().mapToInt(this::keptHistory).sum(), left.historyRows);
  }

  private boolean isKept(List<Change> changes) {
    return changes.getLast().version > 0 || changes.getLast().main > pruned;
  }

  /// Superseded changes that a read at `pruned` or later may show, or that end what it shows.
  /// The newest put is not in the history, even after its deletion.
  private int keptHistory(List<Change> changes) {
    int kept = 0;
    int newestPut = changes.size() - (changes.getLast().version > 0 ? 1 : 2);
    for (int i = 0; i < newestPut; i++) {
      boolean shown = changes.get(i).version > 0 && changes.get(i + 1).main > pruned;
      kept += changes.get(i).main > pruned || shown ? 1 : 0;
    }
    return kept;
  }

  private void verify(
      Random random,
      IndexView view,
      NavigableMap<byte[], List<Change>> changes,
      int keys,
      int longest) {
    long revision =
        random.nextBoolean()
            ? IndexView.NEWEST
            : Math.max(pruned, 0) + random.nextLong(main - Math.max(pruned, 0) + 1);
    byte[] a = key(random, keys, longest);
    byte[] b = key(random, keys, longest);
    IndexRange range =
        switch (random.nextInt(4)) {
          case 0 -> IndexRange.of(ByteString.copyFrom(a), ByteString.EMPTY);
          case 1 -> IndexRange.of(ByteString.copyFrom(a), ByteString.copyFrom(new byte[1]));
          case 2 -> IndexRange.all();
          default -> IndexRange.of(ByteString.copyFrom(a), ByteString.copyFrom(b));
        };
    List<String> expected = new ArrayList<>();
    for (Map.Entry<byte[], List<Change>> entry : changes.entrySet()) {
      Change seen = seen(entry.getValue(), revision);
      if (contains(range, entry.getKey()) && seen.version > 0) {
        expected.add(show(entry.getKey(), seen));
      }
    }
    List<String> actual = new ArrayList<>();
    view.scan(range, revision, entry -> actual.add(show(entry)));
    assertEquals(expected, actual, () -> "at revision " + revision);
    assertEquals(expected.size(), view.count(range, revision));
    if (!expected.isEmpty()) {
      int limit = 1 + random.nextInt(expected.size());
      List<String> first = new ArrayList<>();
      view.scan(
          range,
          revision,
          entry -> {
            first.add(show(entry));
            return first.size() < limit;
          });
      assertEquals(expected.subList(0, limit), first);
    }
    IndexEntry entry = new IndexEntry();
    Change seen = seen(changes.getOrDefault(a, List.of()), revision);
    boolean exists = seen.version > 0;
    assertEquals(exists, view.find(a, revision, entry));
    if (exists) {
      assertEquals(show(a, seen), show(entry.copy()));
    }
  }

  private static Change seen(List<Change> changes, long revision) {
    Change seen = NEVER;
    for (Change change : changes) {
      if (change.main <= revision) {
        seen = change;
      }
    }
    return seen;
  }

  private static TreeMap<byte[], List<Change>> copyOf(TreeMap<byte[], List<Change>> source) {
    TreeMap<byte[], List<Change>> copy = new TreeMap<>(Arrays::compareUnsigned);
    source.forEach((key, changes) -> copy.put(key, List.copyOf(changes)));
    return copy;
  }

  private byte[] key(Random random, int keys, int longest) {
    return pool.computeIfAbsent(
        random.nextInt(keys),
        number -> {
          if (sharesPrefixes) {
            return nestedKey(number, longest);
          }
          byte[] key = new byte[1 + number * 7919 % longest];
          new Random(number).nextBytes(key);
          return key;
        });
  }

  /// A stem and up to seven of four letters, so that many keys are prefixes of others. Some keys
  /// are empty, and with a high `longest` some are too long to share a leaf.
  private static byte[] nestedKey(int number, int longest) {
    Random random = new Random(number * 7919L);
    int stem = random.nextInt(100) == 0 ? 30 * longest : STEMS[random.nextInt(STEMS.length)];
    byte[] key = new byte[number == 0 ? 0 : stem + random.nextInt(8)];
    for (int i = 0; i < key.length; i++) {
      key[i] = LETTERS[i < stem ? i % LETTERS.length : random.nextInt(LETTERS.length)];
    }
    return key;
  }

  private static String show(byte[] key, Change change) {
    return Arrays.hashCode(key)
        + "@"
        + change.main
        + "_"
        + change.sub
        + " "
        + change.create
        + "v"
        + change.version;
  }

  private static boolean contains(IndexRange range, byte[] key) {
    if (range.single()) {
      return Arrays.equals(range.from(), key);
    }
    return Arrays.compareUnsigned(range.from(), key) <= 0
        && (range.to() == null || Arrays.compareUnsigned(key, range.to()) < 0);
  }

  private static String show(IndexEntry entry) {
    assertEquals(entry.copy().key().length, entry.keyLength());
    return show(
        entry.key(), new Change(entry.modMain(), entry.modSub(), entry.create(), entry.version()));
  }

  /// Keys that differ only at their ends have separators as long as themselves.
  @Test
  void longSeparatorsAreFewAndAreCounted() {
    for (int length : new int[] {300, 3_000, 8_600}) {
      KeyIndex tree = new KeyIndex();
      int count = 1_500;
      String prefix = "k".repeat(length);
      long revision = 0;
      for (int i = 0; i < count; i++) {
        tree.put((prefix + i * 7 % count).getBytes(UTF_8), ++revision, 0, 0);
      }
      assertEquals(count, TreeCheck.of(tree.freeze()).keys);
      assertTrue(tree.bytes() < 1.15 * count * KeyIndex.bytesOfKey(length, false));
      for (int i = 0; i < count; i++) {
        assertTrue(tree.delete((prefix + i).getBytes(UTF_8), ++revision, 0));
        if (i % 300 == 299) {
          tree.beginPrune(revision);
          tree.pruneStep(Integer.MAX_VALUE);
          assertEquals(count - i - 1, TreeCheck.of(tree.freeze()).keys);
        }
      }
      assertEquals(0, tree.bytes());
    }
  }
}
