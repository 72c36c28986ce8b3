package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What was made durable is there after reopening, on a real file system.
@NullUnmarked
class WalTest {
  private static final WalConfig SMALL = new WalConfig(16_384, false);
  private static final WalMetadata METADATA = new WalMetadata(-5, 77);
  private static final long ANY = Long.MAX_VALUE;

  private final FileStore files = new RealFileStore();
  @TempDir Path root;

  private Path dir() {
    return root.resolve("member/wal");
  }

  private static Entry entry(long term, long index, int bytes) {
    byte[] data = new byte[bytes];
    java.util.Arrays.fill(data, (byte) (index * 31 + term));
    return new Entry(term, index, EntryType.NORMAL, Bytes.wrap(data));
  }

  @Test
  void aNewLogIsEmptyAndExclusive() {
    assertFalse(Wal.exists(files, dir()));
    Wal wal = Wal.create(files, dir(), METADATA, SMALL);
    assertTrue(Wal.exists(files, dir()));
    assertThrows(StorageException.class, () -> Wal.open(files, dir(), SMALL, ANY));
    assertThrows(StorageException.class, () -> Wal.create(files, dir(), METADATA, SMALL));
    wal.close();
    WalRecovery found = Wal.open(files, dir(), SMALL, ANY);
    found.wal().close();
    assertEquals(METADATA, found.metadata());
    assertEquals(WalSnapshot.NONE, found.snapshot());
    assertEquals(HardState.EMPTY, found.hardState());
    assertEquals(List.of(), found.entries());
    assertFalse(found.repaired());
  }

  @Test
  void entriesSurviveAcrossSegments() throws Exception {
    List<Entry> written = new ArrayList<>();
    try (Wal wal = Wal.create(files, dir(), METADATA, SMALL)) {
      for (long index = 1; index <= 200; index++) {
        Entry entry = entry(1 + index / 50, index, (int) (index * 7 % 900));
        written.add(entry);
        wal.append(null, List.of(entry), new HardState(entry.term(), 3, index - 1));
        wal.sync();
      }
    }
    assertTrue(Files.list(dir()).filter(p -> p.toString().endsWith(".wal")).count() > 3);
    WalRecovery found = Wal.open(files, dir(), SMALL, ANY);
    found.wal().close();
    assertEquals(written, found.entries());
    assertEquals(new HardState(5, 3, 199), found.hardState());
  }

  @Test
  void anOverwrittenTailIsReplacedAndTheLogGoesOn() {
    try (Wal wal = Wal.create(files, dir(), METADATA, SMALL)) {
      wal.append(
          null, List.of(entry(1, 1, 10), entry(1, 2, 10), entry(1, 3, 10)), new HardState(1, 1, 1));
      wal.sync();
      wal.append(null, List.of(entry(2, 2, 20)), new HardState(2, 2, 1));
      wal.sync();
    }
    WalRecovery found = Wal.open(files, dir(), SMALL, ANY);
    try (Wal wal = found.wal()) {
      assertEquals(List.of(entry(1, 1, 10), entry(2, 2, 20)), found.entries());
      assertThrows(InvariantViolation.class, () -> wal.append(null, List.of(entry(2, 4, 1)), null));
      wal.append(null, List.of(entry(2, 3, 5)), new HardState(2, 2, 3));
      wal.sync();
    }
    found = Wal.open(files, dir(), SMALL, ANY);
    found.wal().close();
    assertEquals(List.of(entry(1, 1, 10), entry(2, 2, 20), entry(2, 3, 5)), found.entries());
  }

  /// A log of large entries must be readable with little memory. Raft needs the uncommitted ones.
  @Test
  void storedEntriesAndExcessCommittedOnesComeWithoutData() {
    try (Wal wal = Wal.create(files, dir(), METADATA, SMALL)) {
      for (long index = 1; index <= 20; index++) {
        wal.append(
            null, List.of(entry(1, index, 1_000)), new HardState(1, 1, Math.min(17, index - 1)));
      }
      // Another leader replaces the last ones.
      wal.append(null, List.of(entry(2, 18, 1_000)), new HardState(2, 2, 17));
      wal.sync();
    }
    assertEquals(0, emptied(0, 20_000));
    assertEquals(10, emptied(10, 20_000));
    // The replaced ones counted while they were the end.
    assertEquals(15, emptied(10, 5_000));
    assertEquals(17, emptied(10, 0));
    assertEquals(18, emptied(18, 0));
  }

  /// A member checks by them that its log and its store belong to one cluster.
  @Test
  void configurationChangesKeepTheirData() {
    Entry change = new Entry(1, 1, EntryType.CONF_CHANGE, Bytes.wrap(new byte[] {1, 2, 3}));
    try (Wal wal = Wal.create(files, dir(), METADATA, SMALL)) {
      wal.append(null, List.of(change, entry(1, 2, 1_000)), new HardState(1, 1, 2));
      wal.sync();
    }
    WalRecovery found = Wal.open(files, dir(), SMALL, 2, 0);
    found.wal().close();
    assertEquals(List.of(change, new Entry(1, 2, EntryType.NORMAL, Bytes.EMPTY)), found.entries());
  }

  private long emptied(long storedIndex, long dataBytes) {
    WalRecovery found = Wal.open(files, dir(), SMALL, storedIndex, dataBytes);
    found.wal().close();
    assertEquals(18, found.entries().size());
    for (Entry entry : found.entries()) {
      Entry whole = entry(entry.index() == 18 ? 2 : 1, entry.index(), 1_000);
      assertEquals(whole.term(), entry.term());
      assertEquals(
          entry.index() <= found.emptiedThrough() ? Bytes.EMPTY : whole.data(), entry.data());
    }
    return found.emptiedThrough();
  }

  @Test
  void readingBeginsAtTheNewestCommittedSnapshot() {
    ConfState members = ConfState.ofVoters(List.of(1L, 2L, 3L));
    try (Wal wal = Wal.create(files, dir(), METADATA, SMALL)) {
      for (long index = 1; index <= 10; index++) {
        wal.append(null, List.of(entry(1, index, 10)), new HardState(1, 1, index - 1));
      }
      wal.append(new WalSnapshot(4, 1, members), List.of(), null);
      wal.append(new WalSnapshot(8, 1, members), List.of(), null);
      wal.append(new WalSnapshot(10, 1, members), List.of(), null);
      wal.sync();
    }
    WalRecovery found = Wal.open(files, dir(), SMALL, ANY);
    found.wal().close();
    assertEquals(new WalSnapshot(8, 1, members), found.snapshot());
    assertEquals(List.of(entry(1, 9, 10), entry(1, 10, 10)), found.entries());

    found = Wal.open(files, dir(), SMALL, 7);
    found.wal().close();
    assertEquals(new WalSnapshot(4, 1, members), found.snapshot());
    assertEquals(6, found.entries().size());
  }

  /// A mark follows its index by some entries, so a cut may come in between: the segment that is
  /// the oldest later then holds a mark for entries that are gone, before or behind its
  /// first entry. That entry may be a new leader's, which overwrites the last one before the cut.
  @Test
  void anOldMarkBehindTheBeginningOfTheLogIsPassedOver() {
    ConfState members = ConfState.ofVoters(List.of(1L));
    WalConfig keepsNone = new WalConfig(4_096, false, 1);
    for (String first : List.of("entry", "mark", "mark, overwritten")) {
      Path dir = root.resolve("log-" + first);
      long last = 0;
      try (Wal wal = Wal.create(files, dir, METADATA, keepsNone)) {
        while (files.list(dir).stream().filter(name -> name.endsWith(".wal")).count() < 2) {
          last++;
          wal.append(null, List.of(entry(1, last, 300)), new HardState(1, 1, last - 1));
          wal.sync();
        }
        if (first.equals("entry")) {
          wal.append(null, List.of(entry(1, ++last, 10)), null);
        }
        wal.append(new WalSnapshot(3, 1, members), List.of(), null);
        last -= first.endsWith("overwritten") ? 1 : 0;
        for (int i = 0; i < 4; i++) {
          wal.append(null, List.of(entry(2, ++last, 10)), new HardState(2, 1, last));
        }
        wal.append(new WalSnapshot(last - 1, 2, members), List.of(), null);
        wal.sync();
        wal.releaseTo(last - 1);
        assertEquals(1, files.list(dir).stream().filter(name -> name.endsWith(".wal")).count());
      } catch (java.io.IOException e) {
        throw new AssertionError(e);
      }
      WalRecovery found = Wal.open(files, dir, keepsNone, ANY);
      found.wal().close();
      assertEquals(new WalSnapshot(last - 1, 2, members), found.snapshot());
      assertEquals(List.of(entry(2, last, 10)), found.entries());
    }
  }
}
