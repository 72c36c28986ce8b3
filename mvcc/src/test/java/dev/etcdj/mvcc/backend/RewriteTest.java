package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.testkit.SystemCallFault;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: commits go on during a defragmentation, and the new file has all of them (MAINT-3).
///
/// Method: seeded puts and deletions all over three buckets of a real store, beside a map.
@Timeout(120)
class RewriteTest {
  private static final Bucket[] BUCKETS = {Bucket.AUTH, Bucket.KEY, Bucket.META};

  @TempDir Path folder;
  private final Random random = new Random(1);
  private final Map<String, Integer> model = new TreeMap<>();
  private int keys = 2_000;

  private LmdbBackend open() {
    return LmdbBackend.open(
        folder, LmdbOptions.DEFAULT.withUnsafeNoFsync(true), BackendOptions.of(() -> 0, () -> {}));
  }

  private void commit(Backend backend, int changes) {
    WriteBatch batch = backend.begin();
    for (int i = 0; i < changes; i++) {
      Bucket bucket = BUCKETS[random.nextInt(BUCKETS.length)];
      int number = random.nextInt(8) == 0 ? keys++ : random.nextInt(keys);
      byte[] key = ByteBuffer.allocate(4).putInt(number).array();
      if (random.nextInt(4) == 0) {
        batch.delete(bucket, key);
        model.remove(bucket + Arrays.toString(key));
      } else {
        byte[] value = new byte[random.nextInt(10_000)];
        random.nextBytes(value);
        batch.put(bucket, key, value);
        model.put(bucket + Arrays.toString(key), Arrays.hashCode(value));
      }
    }
    batch.publish();
    CompletableFuture<Void> durable = backend.commit();
    backend.doWork();
    durable.join();
  }

  private void assertRows(ReadView view) {
    Map<String, Integer> found = new TreeMap<>();
    for (Bucket bucket : BUCKETS) {
      view.scan(
          bucket,
          new byte[0],
          null,
          (key, value) -> found.put(bucket + Arrays.toString(key), Arrays.hashCode(value)) == null);
    }
    assertEquals(model.size(), found.size());
    model.forEach((row, hash) -> assertEquals(hash, found.get(row), row));
  }

  @Test
  void whatIsCommittedMeanwhileIsInTheNewFile() {
    try (Backend backend = open()) {
      commit(backend, 8_000);
      CompletableFuture<Void> done = CompletableFuture.runAsync(backend::defragment);
      int meanwhile = 0;
      while (!done.isDone()) {
        if (backend.isDefragmenting()) {
          commit(backend, 20);
          meanwhile++;
        }
      }
      done.join();
      assertTrue(meanwhile > 3, meanwhile + " commits");
    }
    try (Backend backend = open();
        ReadView view = backend.read()) {
      assertRows(view);
    }
  }

  @Test
  void itPausesForWritesAndCommitsGoOnInThePauses() {
    try (Backend backend = open()) {
      commit(backend, 300);
      int[] pauses = {0};
      backend
          .pacer()
          .yieldTo(
              () -> {
                pauses[0]++;
                CompletableFuture.runAsync(() -> commit(backend, 1)).join();
                return true;
              });
      backend.defragment();
      assertTrue(pauses[0] >= 3, pauses[0] + " pauses");
      try (ReadView view = backend.read()) {
        assertRows(view);
      }
    }
  }

  @Test
  void theOldFileIsNotCutDownUnderAReader() {
    try (Backend backend = open()) {
      commit(backend, 4_000);
      try (ReadView view = backend.read()) {
        backend.defragment();
        assertRows(view);
      }
    }
  }

  /// The second slice fails, which does no harm.
  @Test
  void anOldFileThatNobodyReadsIsFreedInSlices() {
    try (Backend backend = open()) {
      commit(backend, 4_000);
      SystemCallFault fault = SystemCallFault.inject("ftruncate", "EIO", 2);
      try (fault) {
        backend.defragment();
      }
      assertTrue(fault.wasInjected());
      try (ReadView view = backend.read()) {
        assertRows(view);
      }
    }
  }

  /// The stream stands for a `cp` or a file backup, of which the backend knows nothing.
  @Test
  void theOldFileStaysWholeWhileItIsOpenElsewhere() throws Exception {
    try (Backend backend = open()) {
      commit(backend, 4_000);
      byte[] whole = Files.readAllBytes(folder.resolve("db"));
      try (InputStream reader = Files.newInputStream(folder.resolve("db"))) {
        backend.defragment();
        assertArrayEquals(whole, reader.readAllBytes());
      }
    }
  }

  @Test
  void norWhenItHasAnotherName() throws Exception {
    try (Backend backend = open()) {
      commit(backend, 4_000);
      Path kept = Files.createLink(folder.resolve("kept"), folder.resolve("db"));
      long bytes = Files.size(kept);
      backend.defragment();
      assertEquals(bytes, Files.size(kept));
    }
  }
}
