package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.testkit.disk.FaultyDisk;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Guarantee: the reader returns the entries of the log as it is now, and never one that is
/// overwritten or damaged. Segments stay for a follower only within their bounds.
///
/// Method: a simulated disk, and a list as the model of the log.
class WalReaderTest {
  private static final Path DIR = Path.of("/wal");
  private static final int SEGMENT_BYTES = 8_192;
  private static final WalConfig CONFIG = new WalConfig(SEGMENT_BYTES, false, 2);
  private static final WalMetadata METADATA = new WalMetadata(1, 2);
  private static final ConfState MEMBERS = ConfState.ofVoters(List.of(1L));

  private final FaultyFileStore files = new FaultyFileStore();
  private Wal wal = Wal.create(files, DIR, METADATA, CONFIG);

  private static Entry entry(long term, long index, int bytes) {
    byte[] data = new byte[bytes];
    Arrays.fill(data, (byte) (index * 31 + term));
    return new Entry(term, index, EntryType.NORMAL, Bytes.wrap(data));
  }

  private void append(long term, long from, long through, long commit) {
    for (long index = from; index <= through; index++) {
      HardState state = new HardState(term, 0, Math.min(index, commit));
      wal.append(null, List.of(entry(term, index, 1_000)), state);
      wal.sync();
    }
  }

  private void snapshot(long index, long term, HardState state) {
    wal.append(new WalSnapshot(index, term, MEMBERS), List.of(), state);
    wal.sync();
  }

  private WalRecovery reopen() {
    wal.close();
    WalRecovery found = Wal.open(files, DIR, CONFIG, Long.MAX_VALUE);
    wal = found.wal();
    return found;
  }

  private List<String> segments() throws IOException {
    return files.list(DIR).stream().filter(name -> name.endsWith(".wal")).toList();
  }

  @Test
  void readsEqualTheModelThroughOverwritesAndRestarts() {
    for (int seed = 0; seed < 20; seed++) {
      // Large segments have several spans.
      int maxEntryBytes = seed % 2 == 0 ? 600 : 60_000;
      WalConfig config = new WalConfig(20L * maxEntryBytes, false);
      Path dir = Path.of("/seed" + seed);
      SplittableRandom random = new SplittableRandom(seed);
      List<Entry> model = new ArrayList<>();
      wal = Wal.create(files, dir, METADATA, config);
      long term = 1;
      for (int step = 0; step < 60; step++) {
        if (random.nextInt(6) == 0) {
          term++;
          model.subList(Math.max(0, model.size() - random.nextInt(12)), model.size()).clear();
        }
        int before = model.size();
        for (int count = 1 + random.nextInt(4); count > 0; count--) {
          model.add(entry(term, model.size() + 1, random.nextInt(maxEntryBytes)));
        }
        wal.append(null, model.subList(before, model.size()), new HardState(term, 0, 0));
        wal.sync();
        if (random.nextInt(15) == 0) {
          wal.close();
          wal = Wal.open(files, dir, config, Long.MAX_VALUE).wal();
        }
        int from = random.nextInt(model.size());
        assertEquals(
            model.subList(from, model.size()),
            wal.reader().read(from + 1, Long.MAX_VALUE, Long.MAX_VALUE),
            "seed " + seed);
        assertEquals(model.get(from).term(), wal.reader().term(from + 1), "seed " + seed);
        assertEquals(-1, wal.reader().term(model.size() + 1));
      }
    }
  }

  @Test
  void aReadEndsAtItsBytesOrItsIndex() {
    append(1, 1, 30, 30);
    assertEquals(List.of(entry(1, 7, 1_000)), wal.reader().read(7, 31, 0));
    assertEquals(10, wal.reader().read(7, 31, 10_000).size());
    assertEquals(2, wal.reader().read(7, 9, 10_000).size());
  }

  @Test
  void noFlippedBitIsReturned() throws IOException {
    append(1, 1, 3, 3);
    List<Entry> written = wal.reader().read(1, 4, Long.MAX_VALUE);
    Path segment = DIR.resolve(segments().getFirst());
    byte[] whole = files.contents(segment);
    int refused = 0;
    for (int bit = 0; bit < 3_400 * 8; bit += 3) {
      byte[] damaged = whole.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      files.damage(segment, damaged);
      try {
        assertEquals(written, wal.reader().read(1, 4, Long.MAX_VALUE), "bit " + bit);
      } catch (StorageException _) {
        refused++;
      }
    }
    assertTrue(refused >= 3_000 * 8 / 3, refused + " were refused");
  }

  @Test
  void aFailedReadEndsItsRequestAndNotTheLog() {
    append(1, 1, 3, 3);
    files.failNext(FaultyDisk.Call.READ, false);
    var failing = wal.reader().readLater(1, 2, 0);
    var next = wal.reader().readLater(1, 2, 0);
    assertFalse(failing.isDone());
    assertTrue(wal.reader().doWork() && wal.reader().doWork());
    assertInstanceOf(StorageException.class, failing.exceptionNow());
    assertEquals(List.of(entry(1, 1, 1_000)), next.resultNow());
    append(1, 4, 4, 4);
  }

  @Test
  void releasedEntriesAreGone() {
    append(1, 1, 60, 60);
    snapshot(60, 1, null);
    wal.releaseTo(60);
    long first = wal.reader().firstIndex();
    assertTrue(first > 40);
    assertEquals(List.of(), wal.reader().read(first - 1, 61, Long.MAX_VALUE));
    assertEquals(61 - first, wal.reader().read(first, 61, Long.MAX_VALUE).size());
    assertEquals(first, reopen().compactedIndex());
  }

  private void release(long index, Retention retention) {
    WalWriter writer = new WalWriter(wal, 1, () -> {}, NoWalMetrics.INSTANCE, _ -> {});
    writer.retain(retention);
    writer.release(index);
    while (writer.doWork()) {
      // Each turn deletes one segment.
    }
  }

  @Test
  void retainedSegmentsGiveWayToTheirLimitAndToTheDisk() throws IOException {
    append(1, 1, 100, 100);
    snapshot(100, 1, null);
    release(100, new Retention(20, Long.MAX_VALUE));
    assertEquals(17, wal.reader().firstIndex(), "the first entry of the segment with entry 19");

    release(100, new Retention(20, 6 * SEGMENT_BYTES));
    assertEquals(2 + 5, segments().size(), "each has grown beyond its preallocated size");

    files.leaveFree(5 * SEGMENT_BYTES);
    release(100, new Retention(20, Long.MAX_VALUE));
    assertTrue(segments().size() < 2 + 5 && segments().size() > 2, segments().toString());

    release(100, Retention.NONE);
    assertEquals(2, segments().size());
  }

  @Test
  void aRestartDeletesWhatWasRetained() throws IOException {
    append(1, 1, 100, 100);
    snapshot(100, 1, null);
    release(100, new Retention(20, Long.MAX_VALUE));
    reopen();
    release(0, Retention.NONE);
    assertEquals(2, segments().size());
  }

  @Test
  void theConfigurationBoundsEveryRetention() throws IOException {
    wal.close();
    WalConfig small = new WalConfig(SEGMENT_BYTES, false, 2, 2 * SEGMENT_BYTES);
    wal = Wal.open(files, DIR, small, Long.MAX_VALUE).wal();
    append(1, 1, 100, 100);
    snapshot(100, 1, null);
    release(100, new Retention(20, Long.MAX_VALUE));
    assertEquals(2 + 1, segments().size());
  }

  /// Entries 4 to 8 of term 1 were never committed.
  @Test
  void aRestartedLogDoesNotReachBeyondALeadersSnapshot() {
    append(1, 1, 8, 3);
    snapshot(6, 2, new HardState(2, 0, 6));
    append(2, 7, 12, 12);
    snapshot(11, 2, null);
    assertEquals(7, reopen().compactedIndex());
  }

  /// A restore writes such a log, and a member that replayed it would lack the restored keys.
  @Test
  void aRestartedLogDoesNotReachBeyondAConfigurationChange() {
    Entry change = new Entry(1, 1, EntryType.CONF_CHANGE, Bytes.wrap(new byte[] {1}));
    wal.append(null, List.of(change), new HardState(1, 0, 1));
    assertEquals(0, reopen().compactedIndex());
    snapshot(1, 1, null);
    append(2, 2, 9, 9);
    assertEquals(1, reopen().compactedIndex());
    snapshot(8, 2, null);
    assertEquals(2, reopen().compactedIndex());
  }
}
