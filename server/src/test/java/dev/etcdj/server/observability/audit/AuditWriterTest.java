package dev.etcdj.server.observability.audit;

import static dev.etcdj.server.integration.TestMember.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.observability.logging.RotatingFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the audit log rotates, never blocks its callers, and counts each line that it loses.
@Timeout(60)
class AuditWriterTest {
  @TempDir Path folder;
  private long seconds;

  private RotatingFile file(Path path) {
    return new RotatingFile(
        path,
        new LogConfig.Rotation(1, 0, 2, false, false),
        () -> Instant.ofEpochSecond(seconds++));
  }

  private AuditWriter started(Path path) {
    AuditWriter writer = new AuditWriter(file(path), 2 * 40, count -> line("dropped " + count));
    writer.start();
    return writer;
  }

  private static byte[] line(String text) {
    return (text + "\n").getBytes(UTF_8);
  }

  @Test
  void aBlockedFileLosesDenialsFirstAndSaysHowManyLines() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    AuditWriter writer = started(pipe);
    for (int i = 0; i < 5; i++) {
      writer.add(line("denial  " + i), true);
    }
    for (int i = 0; i < 5; i++) {
      writer.add(line("change  " + i), false);
    }
    assertEquals(6, writer.dropped());

    // Files.lines would open the pipe twice, and a write in between would fail.
    try (BufferedReader reader = Files.newBufferedReader(pipe)) {
      await(() -> writer.written() == 4);
      writer.close();
      List<String> read = reader.lines().toList();
      assertEquals(
          List.of("denial  0", "denial  1", "change  0", "change  1"),
          read.stream().filter(line -> !line.startsWith("dropped")).toList());
      assertEquals(
          6,
          read.stream()
              .filter(line -> line.startsWith("dropped"))
              .mapToInt(line -> Integer.parseInt(line.substring("dropped ".length())))
              .sum());
    }
  }

  @Test
  void aFileThatFailsIsOpenedAgain() throws Exception {
    Path path = folder.resolve("late/audit.log");
    try (AuditWriter writer = started(path)) {
      writer.add(line("lost"), false);
      await(() -> writer.dropped() == 1);
      Files.createDirectory(path.getParent());
      writer.add(line("kept"), false);
    }
    await(() -> path.toFile().length() > 0);
    assertEquals(List.of("kept", "dropped 1"), Files.readAllLines(path));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
  }

  @Test
  void aFullFileIsRotatedAndAMovedOneIsReplaced() throws IOException {
    Path path = folder.resolve("audit.log");
    try (RotatingFile file = file(path)) {
      for (int i = 0; i < 4; i++) {
        file.append(new byte[1 << 20]);
      }
      file.append(line("first"));
      Files.move(path, folder.resolve("moved"));
      file.append(line("second"));
    }
    assertEquals("first\n", Files.readString(folder.resolve("moved")));
    assertEquals("second\n", Files.readString(path));
    try (Stream<Path> files = Files.list(folder)) {
      assertEquals(2, files.filter(old -> old.toString().contains("audit-1970")).count());
    }
  }
}
