package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.testkit.SystemCallFault;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the store does not notice an interrupted system call. After any other error it throws
/// a [StorageException], and opens again with all rows that were committed.
///
/// Method: a store is opened, written and defragmented, while each of its calls fails in turn.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class LmdbSystemCallsTest {
  private final AtomicLong clock = new AtomicLong();
  private @TempDir Path root;
  private byte committed;

  @ParameterizedTest
  @CsvSource({
    "openat, EINTR", "openat, EMFILE", "pread64, EINTR", "pread64, EIO",
    "pwrite64, EINTR", "pwrite64, EIO", "pwrite64, ENOSPC", "writev, EINTR",
    "writev, EIO", "fdatasync, EINTR", "fdatasync, EIO", "fsync, EINTR",
    "fsync, EIO", "/statfs, EINTR", "/statfs, EIO", "/^rename, EIO",
    "mmap, ENOMEM", "getdents64, EIO", "/access, EIO", "fcntl, ENOLCK"
  })
  void eachCallFails(String call, String error) {
    SystemCallFault.atEachCall(
        nth -> {
          Path folder = root.resolve("snap" + nth);
          assertTrue(folder.toFile().mkdir());
          committed = 0;
          try (Backend backend = open(folder)) {
            commit(backend);
          }
          StorageException failure = null;
          SystemCallFault fault = SystemCallFault.inject(call, error, nth, pathsIn(folder));
          try (fault;
              Backend backend = open(folder)) {
            commit(backend);
            backend.defragment();
            commit(backend);
          } catch (StorageException e) {
            failure = e;
          }
          if (error.equals("EINTR") || !fault.wasInjected()) {
            assertNull(failure, "call " + nth);
          } else if (call.endsWith("sync")) {
            assertNotNull(failure, "the failure of sync " + nth + " was ignored");
          }
          try (Backend backend = open(folder);
              ReadView view = backend.read()) {
            for (byte row = 0; row < committed; row++) {
              assertArrayEquals(new byte[] {row}, view.get(Bucket.LEASE, new byte[] {row}));
            }
          }
          return fault.wasInjected();
        });
  }

  private static Path[] pathsIn(Path folder) {
    return Stream.of("", "db", "db-lock", "db-owner", "db.tmp1", "db.tmp1-lock")
        .map(folder::resolve)
        .toArray(Path[]::new);
  }

  private Backend open(Path folder) {
    BackendListener throwing =
        failure -> {
          throw failure;
        };
    return LmdbBackend.open(
        folder,
        new LmdbOptions(16 << 20, 16),
        BackendOptions.of(clock::get, () -> {}).withListener(throwing));
  }

  private void commit(Backend backend) {
    WriteBatch batch = backend.begin();
    batch.put(Bucket.LEASE, new byte[] {committed}, new byte[] {committed});
    batch.publish();
    CompletableFuture<Void> done = backend.commit();
    while (!done.isDone()) {
      clock.addAndGet(backend.nanosUntilDue());
      assertTrue(backend.doWork());
    }
    done.join();
    committed++;
  }
}
