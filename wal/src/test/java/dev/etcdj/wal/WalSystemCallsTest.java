package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.testkit.SystemCallFault;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.segment.SegmentName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the WAL does not notice an interrupted system call. After any other error it throws a
/// [StorageException], and opens again with all entries that were synced.
///
/// Method: a WAL on disk is created, cut and opened again, while each of its calls fails in turn.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class WalSystemCallsTest {
  private static final WalConfig CONFIG = new WalConfig(4096, false, 5);

  private final FileStore files = new RealFileStore();
  private final List<Entry> synced = new ArrayList<>();
  private @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "openat, EINTR",
    "openat, EMFILE",
    "fcntl, ENOLCK",
    "fallocate, EINTR",
    "fallocate, ENOSPC",
    "fallocate, EIO",
    "ftruncate, EINTR",
    "ftruncate, EIO",
    "pread64, EINTR",
    "pread64, EIO",
    "pwrite64, EINTR",
    "pwrite64, EIO",
    "fdatasync, EINTR",
    "fdatasync, EIO",
    "fsync, EINTR",
    "fsync, EIO",
    "statfs, EINTR",
    "statfs, EIO",
    "/^rename, EIO",
    "getdents64, EIO",
    "/access, EIO",
    "/statx|fstat, EIO"
  })
  void eachCallFails(String call, String error) {
    SystemCallFault.atEachCall(
        nth -> {
          Path folder = root.resolve("wal" + nth);
          StorageException failure = null;
          synced.clear();
          SystemCallFault fault = SystemCallFault.inject(call, error, nth, pathsIn(folder));
          try (fault) {
            writeAndOpenAgain(folder);
          } catch (StorageException e) {
            failure = e;
          }
          if (error.equals("EINTR") || !fault.wasInjected()) {
            assertNull(failure, "call " + nth);
          } else if (call.endsWith("sync")) {
            assertTrue(failure != null, "the failure of sync " + nth + " was ignored");
          }
          if (!synced.isEmpty() || Wal.exists(files, folder)) {
            WalRecovery found = Wal.open(files, folder, CONFIG, Long.MAX_VALUE);
            found.wal().close();
            assertEquals(synced, found.entries().stream().limit(synced.size()).toList());
          }
          return fault.wasInjected();
        });
  }

  private static Path[] pathsIn(Path folder) {
    String first = new SegmentName(0, 0).fileName();
    return Stream.of("", first + ".tmp", first, "0.tmp", new SegmentName(1, 3).fileName())
        .map(folder::resolve)
        .toArray(Path[]::new);
  }

  private void writeAndOpenAgain(Path folder) {
    try (Wal wal = Wal.create(files, folder, new WalMetadata(1, 2), CONFIG)) {
      append(wal);
      append(wal);
    }
    try (Wal wal = Wal.open(files, folder, CONFIG, Long.MAX_VALUE).wal()) {
      append(wal);
    }
  }

  private void append(Wal wal) {
    Bytes data = Bytes.wrap(new byte[3_000]);
    Entry entry = new Entry(1, synced.size() + 1, EntryType.NORMAL, data);
    wal.append(null, List.of(entry), new HardState(1, 0, 0));
    wal.sync();
    synced.add(entry);
  }
}
