package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.schema.RevisionKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: reading all rows of a large store does not make the process as large as the store.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
final class WalkedPagesTest {
  private static final int ROWS = 1000;
  private static final int ROW_BYTES = 100_000;

  @TempDir Path directory;

  @Test
  @EnabledOnOs(OS.LINUX)
  void doNotStayResident() throws IOException {
    try (LmdbBackend backend =
        LmdbBackend.open(
            directory,
            LmdbOptions.DEFAULT.withCompression(false),
            BackendOptions.of(() -> 0, () -> {}))) {
      for (int i = 0; i < ROWS; i++) {
        WriteBatch batch = backend.begin();
        batch.put(Bucket.KEY, RevisionKey.encode(i, 0, false), new byte[ROW_BYTES]);
        batch.publish();
        if (i % 100 == 99) {
          backend.commit();
          backend.doWork();
        }
      }
      int[] rows = new int[1];
      try (ReadView view = backend.read()) {
        view.scan(Bucket.KEY, new byte[0], null, (key, value) -> ++rows[0] > 0);
      }
      assertEquals(ROWS, rows[0]);
      long resident = residentBytes(directory.resolve("db"));
      assertTrue(resident < ROWS * ROW_BYTES / 2, resident + " bytes are resident");
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void writingDoesNotMakeTheFileResident() throws IOException {
    LmdbOptions quick = LmdbOptions.DEFAULT.withUnsafeNoFsync(true).withCompression(false);
    try (LmdbBackend backend =
        LmdbBackend.open(directory, quick, BackendOptions.of(() -> 0, () -> {}))) {
      for (int main = 0; main < 3_000; main++) {
        WriteBatch batch = backend.begin();
        for (int sub = 0; sub < 50; sub++) {
          batch.put(Bucket.KEY, RevisionKey.encode(main, sub, false), new byte[900]);
        }
        batch.publish();
        backend.commit();
        backend.doWork();
      }
      long resident = residentBytes(directory.resolve("db"));
      assertTrue(resident < backend.sizeBytes() / 2, resident + " bytes are resident");
    }
  }

  /// What of the mapped file the process holds in memory.
  private static long residentBytes(Path file) throws IOException {
    long kib = 0;
    boolean inFile = false;
    for (String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
      if (line.matches("[0-9a-f]+-[0-9a-f]+ .*")) {
        inFile = line.endsWith(file.toRealPath().toString());
      } else if (inFile && line.startsWith("Rss:")) {
        kib += Long.parseLong(line.replaceAll("[^0-9]", ""));
      }
    }
    return kib << 10;
  }
}
