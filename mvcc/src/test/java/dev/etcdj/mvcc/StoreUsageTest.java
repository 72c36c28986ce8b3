package dev.etcdj.mvcc;

import static dev.etcdj.mvcc.StoreFixture.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.StoreUsage.Listing;
import dev.etcdj.mvcc.StoreUsage.Prefix;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the usage of every prefix equals a full scan of the stored rows, after any writes,
/// compactions, crashes and restarts, and a listing has the largest prefixes.
///
/// Method: random operations; the scan reads and measures every value. Replay: the seed is the
/// parameter. `-Dprefixes=10000000` sets the size of the test of many prefixes.
class StoreUsageTest {
  private static final List<String> SEGMENTS = List.of("a", "b", "ab", "", "\u0000", "ÿ", "0");
  private static final IntPredicate SLASH = keyByte -> keyByte == '/';

  private final StoreFixture fixture = new StoreFixture(200);
  private Random random = new Random(0);

  private record Change(String key, boolean deletes, long revision, int bytes) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void equalsAFullScan(long seed) {
    random = new Random(seed);
    for (int step = 1; step <= 240; step++) {
      switch (random.nextInt(30)) {
        case 0, 1 -> compact();
        case 2 -> fixture.crash(random);
        case 3 -> fixture.restart();
        case 4 -> fixture.sync();
        case 5 -> fixture.store.compactIndexStep();
        case 6, 7, 8 -> {
          fixture.nanos += 10_000_000;
          fixture.store.doWork();
        }
        default -> write();
      }
      if (step % 30 == 0) {
        fixture.finishCompaction();
        fixture.pruneIndex();
        compare();
      }
    }
  }

  @Test
  void aDeletionAtTheCompactedRevisionIsNoHistoryBeforeOrAfterARestart() {
    fixture.put("/a/1", "value");
    fixture.delete("/a/1", "");
    assertEquals(new Prefix(bytes("/a/"), 0, 0, 0, 9 + 4), fixture.store.usage().of(bytes("/a/")));
    var _ = fixture.compact(fixture.store.revision());
    fixture.finishCompaction();
    fixture.write(_ -> "a write that changes nothing prunes too");
    assertEquals(0, fixture.store.usage().of(bytes("/a/")).totalBytes());
    fixture.restart();
    assertEquals(List.of(), fixture.store.usage().list(bytes(""), SLASH, 1, 10).prefixes());
  }

  /// The head of a row tells only the length of the value's field, which includes a varint.
  @Test
  void aRestartKnowsTheLengthsOfValuesFromTheHeadsOfRows() {
    List<Integer> lengths = List.of(0, 127, 128, 317, 318, 16_382, 16_383, 16_384, 16_385, 1 << 21);
    lengths.forEach(length -> fixture.put("k" + length, "v".repeat(length)));
    fixture.restart();
    for (int length : lengths) {
      ByteString key = bytes("k" + length);
      assertEquals(key.size() + length, fixture.store.usage().liveBytesOf(key));
    }
  }

  @Test
  void theRowThatARestoreAddsToRaiseTheRevisionIsNoKey() {
    WriteBatch batch = fixture.backend.begin();
    batch.put(Bucket.KEY, RevisionKey.encode(1_000, 0, false), new byte[0]);
    batch.publish();
    fixture.restart();
    assertEquals(new Prefix(bytes(""), 0, 0, 0, 0), fixture.store.usage().of(bytes("")));
  }

  @Test
  void manyPrefixesTakeNoMemoryOfTheirOwnAndDoNotHideALargeOne() {
    int prefixes = Integer.getInteger("prefixes", 20_000);
    int large = prefixes - 7;
    KeyIndex index = new KeyIndex();
    for (int i = 0; i < prefixes; i++) {
      byte[] key = ("/t/" + (100_000_000 + i) + "/k").getBytes(ISO_8859_1);
      index.put(key, i + 2, 0, i == large ? prefixes / 2 : 1);
    }
    assertTrue(index.bytes() <= prefixes * KeyIndex.bytesOfKey(14, false));

    StoreUsage usage = new StoreUsage(new StoreState(index.freeze(), prefixes + 1, -1));
    Listing found = usage.list(bytes(""), SLASH, 2, 2, new PrefixSearch.Effort(1_000, 100));

    assertEquals(
        List.of(
            new Prefix(bytes("/t/"), 1, prefixes, 15L * prefixes + prefixes / 2 - 1, 0),
            new Prefix(bytes("/t/" + (100_000_000 + large) + "/"), 2, 1, 14 + prefixes / 2, 0)),
        found.prefixes());
    assertTrue(found.more());
    assertEquals(found, usage.list(bytes(""), SLASH, 2, 2));
  }

  @Test
  void aListingIsBoundedWhateverTheKeysAre() {
    fixture.put("/".repeat(100_000), "");
    Listing deep =
        fixture.store.usage().list(bytes(""), SLASH, Integer.MAX_VALUE, Integer.MAX_VALUE);
    assertEquals(StoreUsage.MAX_DEPTH, deep.prefixes().size());
    assertFalse(deep.more());

    for (int i = 1_000; i < 2_200; i++) {
      fixture.put("long" + i + "x".repeat(i == 1_000 ? 2_000 : 991) + "/", "");
    }
    Listing wide = fixture.store.usage().list(bytes("long"), SLASH, 1, Integer.MAX_VALUE);
    assertEquals((1 << 20) / 1_000, wide.prefixes().size());
    assertTrue(wide.more());
    assertEquals(1_200, wide.total().keys());
  }

  private void write() {
    int count = random.nextInt(12) == 0 ? 150 : 1;
    fixture.write(
        write -> {
          for (int i = 0; i < count; i++) {
            String key = key(1 + random.nextInt(4));
            if (random.nextInt(5) == 0) {
              String end = random.nextInt(20) == 0 ? key + "ÿ" : "";
              write.deleteRange(new TxnOp.DeleteRange(latin(key), latin(end), false));
            } else {
              boolean keepsValue =
                  i == 0
                      && random.nextBoolean()
                      && fixture.store.usage().liveBytesOf(latin(key)) > 0;
              String value = keepsValue ? "" : "v".repeat(random.nextInt(1 << random.nextInt(11)));
              write.put(new TxnOp.Put(latin(key), latin(value), 0, false, keepsValue, false));
            }
          }
          return write;
        });
  }

  private String key(int segments) {
    List<String> parts = new ArrayList<>();
    for (int i = 0; i < segments; i++) {
      parts.add(SEGMENTS.get(random.nextInt(SEGMENTS.size())));
    }
    String key = String.join("/", parts);
    return key.isEmpty() ? "/" : key;
  }

  private void compact() {
    long oldest = fixture.store.compactedRevision() + 1;
    long newest = fixture.store.revision();
    if (oldest <= newest) {
      var _ = fixture.compact(random.nextBoolean() ? newest : random.nextLong(oldest, newest + 1));
    }
  }

  private void compare() {
    List<Change> changes = scan();
    for (String base : List.of("", "/", "ÿ", key(1), key(1) + "/", key(2))) {
      int depth = random.nextInt(4);
      String characters = List.of("/", "/", "b", "/0a").get(random.nextInt(4));
      IntPredicate separators = keyByte -> characters.indexOf(keyByte) >= 0;
      List<Prefix> all = expected(changes, base, separators, depth);
      Prefix total = all.removeFirst();
      StoreUsage usage = fixture.store.usage();
      assertEquals(
          new Listing(total, all, false), usage.list(latin(base), separators, depth, 10_000));

      int limit = 1 + random.nextInt(12);
      List<Prefix> largest =
          all.stream()
              .sorted(Comparator.comparingLong(Prefix::totalBytes).reversed())
              .limit(limit)
              .sorted(Comparator.comparing(each -> each.prefix().toString(ISO_8859_1)))
              .toList();
      assertEquals(
          new Listing(total, largest, all.size() > limit),
          usage.list(latin(base), separators, depth, limit));

      PrefixSearch.Effort little = new PrefixSearch.Effort(random.nextInt(100), 50);
      List<Prefix> probed = usage.list(latin(base), separators, depth, 10_000, little).prefixes();
      assertEquals(
          all.stream()
              .filter(each -> each.totalBytes() * 50 >= total.totalBytes() || probed.contains(each))
              .toList(),
          probed);
    }
  }

  private List<Change> scan() {
    List<Change> changes = new ArrayList<>();
    try (ReadView view = fixture.backend.read()) {
      view.scan(
          Bucket.KEY,
          new byte[0],
          null,
          (row, value) -> {
            WireKeyValue kv = WireKeyValue.parse(value);
            return changes.add(
                new Change(
                    kv.key().toString(ISO_8859_1),
                    RevisionKey.isTombstone(row),
                    RevisionKey.main(row),
                    kv.key().size() + kv.value().size()));
          });
    }
    changes.removeIf(each -> each.deletes && each.revision == fixture.store.compactedRevision());
    return changes;
  }

  /// `base` and the prefixes below it, in key order.
  private static List<Prefix> expected(
      List<Change> changes, String base, IntPredicate separators, int depth) {
    Map<String, Change> newest = new HashMap<>();
    changes.forEach(change -> newest.put(change.key, change));
    Map<String, Prefix> found = new TreeMap<>(Map.of(base, new Prefix(latin(base), 0, 0, 0, 0)));
    for (Change change : changes) {
      @SuppressWarnings("ReferenceEquality") // Two changes of one revision may be equal.
      boolean live = !change.deletes && newest.get(change.key) == change;
      int end = change.key.startsWith(base) ? base.length() : -1;
      for (int level = 0; level <= depth && end >= 0; level++) {
        String prefix = change.key.substring(0, end);
        Prefix sum = found.getOrDefault(prefix, new Prefix(latin(prefix), level, 0, 0, 0));
        found.put(
            prefix,
            new Prefix(
                sum.prefix(),
                level,
                sum.keys() + (live ? 1 : 0),
                sum.liveBytes() + (live ? change.bytes : 0),
                sum.historyBytes() + (live ? 0 : change.bytes)));
        end =
            IntStream.rangeClosed(Math.max(1, end) + 1, change.key.length())
                .filter(length -> separators.test(change.key.charAt(length - 1)))
                .findFirst()
                .orElse(-1);
      }
    }
    return new ArrayList<>(found.values());
  }

  private static ByteString latin(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }
}
