package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.utl.Etcdutl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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

  /// A defragmentation maps two files at once.
  @Test
  void aProcessWithSixteenGibibytesOfAddressSpaceDefragments(@TempDir Path folder)
      throws Exception {
    assumeTrue(Files.exists(Path.of("/proc/self/limits")), "needs Linux");
    Path snap = Files.createDirectories(new DataDir(folder).snap());
    LmdbBackend.open(snap, LmdbOptions.DEFAULT, BackendOptions.of(() -> 0, () -> {})).close();
    Path output = folder.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
            "sh",
            "-c",
            "ulimit -v 16777216 && exec \"$@\"",
            "sh",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@" + Path.of("../bin/lib/jvm-access.options"),
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            Etcdutl.class.getName(),
            "defrag",
            "--data-dir=" + folder);
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the process did not exit");
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), Files.readString(output));
  }
}
