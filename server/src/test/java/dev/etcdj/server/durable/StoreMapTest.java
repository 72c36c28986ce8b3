package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The memory map holds the quota and the file, and fits into a limited address space.
class StoreMapTest {
  private static final Path DB = Path.of("db");

  @ParameterizedTest
  @CsvSource({
    // file, quota, free address space, map; in GiB
    "0, 2, 100000, 64",
    "0, -1, 100000, 64",
    "0, 100, 100000, 200",
    "70, 2, 100000, 140",
    "0, 8000000000, 100000, 1024",
    "0, 2, 12, 4"
  })
  void sizes(long file, long quota, long free, long map) {
    assertEquals(map << 30, StoreMap.mapBytes(DB, file << 30, quota << 30, free << 30));
  }

  @Test
  void aFileThatDoesNotFitIsRefusedWithTheRemedy() {
    String refusal =
        assertThrows(StorageException.class, () -> StoreMap.mapBytes(DB, 4L << 30, 0, 4L << 30))
            .getMessage();
    assertTrue(refusal.contains("ulimit -v"), refusal);
  }
}
