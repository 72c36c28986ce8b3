package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: etcd's WAL can be read without a change, and ours can be prepared for etcd. The
/// expected segment names follow from `searchIndex` and `ReadAll` in etcd's server/storage/wal.
class SharedWalTest {
  private static final WalConfig SMALL = new WalConfig(16_384, false);
  private static final ConfState ALONE = ConfState.ofVoters(List.of(1L));

  private final FileStore files = new RealFileStore();
  @TempDir Path dir;

  private static Entry entry(long term, long index) {
    return new Entry(term, index, EntryType.NORMAL, Bytes.wrap(new byte[] {(byte) index}));
  }

  private Wal threeEntries() {
    List<Entry> entries = List.of(entry(1, 1), entry(1, 2), entry(1, 3));
    return Wal.create(files, dir, new WalMetadata(1, 2), SMALL, entries, new HardState(1, 1, 1));
  }

  private WalRecovery reopen() {
    WalRecovery found = Wal.open(files, dir, SMALL, Long.MAX_VALUE);
    found.wal().close();
    return found;
  }

  @Test
  void aLockedWalIsReadWithoutAChange() throws IOException {
    try (Wal _ = threeEntries()) {
      Path segment = dir.resolve(new SegmentName(0, 0).fileName());
      byte[] before = Files.readAllBytes(segment);
      WalContents found = Wal.read(files, dir, Long.MAX_VALUE, entry -> entry.index() == 2);
      assertEquals(
          List.of(0, 1, 0), found.entries().stream().map(entry -> entry.data().length()).toList());
      assertArrayEquals(before, Files.readAllBytes(segment));
    }
  }

  @Test
  void aBaseIsCommittedAndKeepsTheEntriesAfterIt() {
    WalSnapshot base = new WalSnapshot(2, 1, ALONE);
    try (Wal wal = threeEntries()) {
      wal.appendBase(base);
    }
    WalRecovery found = reopen();
    assertEquals(base, found.snapshot());
    assertEquals(new HardState(1, 1, 2), found.hardState());
    assertEquals(List.of(entry(1, 3)), found.entries());
  }

  @Test
  void aBaseAtTheLastEntryHidesOverwrittenEntriesFromEtcd() throws IOException {
    WalSnapshot base = new WalSnapshot(2, 2, ALONE);
    try (Wal wal = threeEntries()) {
      wal.append(null, List.of(entry(2, 2)), new HardState(2, 0, 1));
      wal.appendBase(base);
    }
    assertEquals(new SegmentName(1, 2), SegmentName.among(files.list(dir)).getLast());
    Files.delete(dir.resolve(new SegmentName(0, 0).fileName()));
    WalRecovery found = reopen();
    assertEquals(base, found.snapshot());
    assertEquals(new HardState(2, 0, 2), found.hardState());
    assertEquals(List.of(), found.entries());
  }
}
