package dev.etcdj.etcdutl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.server.durable.DataDir;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the tool works under `ulimit -v`. Method: a real process with that limit.
class AddressSpaceTest {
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
