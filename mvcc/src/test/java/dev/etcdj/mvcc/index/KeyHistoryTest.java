package dev.etcdj.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class KeyHistoryTest {
  /// `version`, `create` and `length` are 0 for a deletion.
  private record Change(long main, int sub, long create, long version, int length) {
    KeyHistory after(KeyHistory history) {
      return KeyHistory.append(history, main, sub, create, version, length);
    }
  }

  /// Steps between revisions and sub revisions come in every width, as after a restore that bumped
  /// the revision.
  @Test
  void changesOfEveryWidthAreReadBackFromEveryVersionOfTheHistory() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      List<Change> changes = changes(random);
      List<KeyHistory> versions = new ArrayList<>();
      for (Change change : changes) {
        versions.add(change.after(versions.isEmpty() ? null : versions.getLast()));
      }
      for (int i = 0; i < changes.size(); i++) {
        assertEquals(changes.subList(0, i + 1), read(versions.get(i)), "seed " + seed);
      }

      int oldest = random.nextInt(changes.size() - 1);
      KeyHistory rest = versions.get(changes.size() - 2).without(oldest);
      assertEquals(
          changes.subList(oldest, changes.size()),
          read(changes.getLast().after(rest)),
          "seed " + seed);
    }
  }

  @Test
  void generationsThatSpanManyRowsAreFoundAlsoAfterACompaction() {
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      int meanPuts = 1 << (1 + seed % 10);
      List<Change> changes = new ArrayList<>();
      KeyHistory history = null;
      Change last = new Change(100, 0, 7, 40, 9);
      while (last.main < 100 + 8 * KeyHistory.STRIDE) {
        long main = last.main + 1;
        last =
            last.version > 0 && random.nextInt(meanPuts) == 0
                ? new Change(main, 0, 0, 0, 0)
                : new Change(main, 0, last.version == 0 ? main : last.create, last.version + 1, 9);
        changes.add(last);
        history = last.after(history);
        if (main % 1_000 == 0) {
          int oldest = random.nextInt(400);
          changes.subList(0, oldest).clear();
          history = history.without(oldest);
        }
      }
      assertEquals(changes, read(history), "seed " + seed);
    }
  }

  /// A search through the whole generation would look at 45 billion rows.
  @Test
  @Timeout(20)
  void theVersionsOfAHotKeyAreCountedWithoutAWalk() {
    KeyHistory history = null;
    for (int put = 1; put <= 300_000; put++) {
      history = KeyHistory.append(history, put, 0, 1, put, 1);
    }
    for (int row = 0; row < history.count(); row++) {
      assertEquals(row + 1, history.version(row));
    }
  }

  @Test
  void theLastRevisionThereIsMayFollowTheFirst() {
    List<Change> changes =
        List.of(
            new Change(2, 0, 2, 1, Integer.MAX_VALUE),
            new Change(Long.MAX_VALUE, Integer.MAX_VALUE, 0, 0, 0));

    assertEquals(changes, read(changes.getLast().after(changes.getFirst().after(null))));
  }

  @Test
  void aChangeTakesLessThanFiveBytesOverEightMillionRevisionsIfItsLengthStays() {
    KeyHistory history = null;
    for (int put = 1; put <= 800; put++) {
      history = KeyHistory.append(history, put * 10_000L, 0, 10_000, put, 5_000);
    }

    assertTrue(history.bytes() < 800 * 5, history.bytes() + " bytes");
  }

  private static List<Change> changes(Random random) {
    int mainBits = 1 + random.nextInt(56);
    int subBits = random.nextInt(32);
    List<Change> changes = new ArrayList<>();
    Change last = new Change(100, 0, 7, 40, 9);
    int lengthBits = random.nextInt(32);
    for (int left = 2 + random.nextInt(40); left > 0; left--) {
      long main = last.main + 1 + random.nextLong(1L << random.nextInt(mainBits));
      int sub = (int) random.nextLong(1L << random.nextInt(subBits + 1));
      int length = (int) random.nextLong(1L << random.nextInt(lengthBits + 1));
      if (last.version == 0) {
        last = new Change(main, sub, main, 1, length);
      } else if (random.nextInt(4) == 0) {
        last = new Change(main, sub, 0, 0, 0);
      } else {
        last = new Change(main, sub, last.create, last.version + 1, length);
      }
      changes.add(last);
    }
    return changes;
  }

  private static List<Change> read(KeyHistory history) {
    List<Change> changes = new ArrayList<>();
    for (int row = 0; row < history.count(); row++) {
      assertEquals(row, history.find(history.main(row)));
      changes.add(
          history.deletes(row)
              ? new Change(history.main(row), history.sub(row), 0, 0, history.length(row))
              : new Change(
                  history.main(row),
                  history.sub(row),
                  history.create(row),
                  history.version(row),
                  history.length(row)));
    }
    assertEquals(changes.stream().mapToLong(Change::length).sum(), history.valueBytes());
    return changes;
  }
}
