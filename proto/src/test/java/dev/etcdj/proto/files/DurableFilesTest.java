package dev.etcdj.proto.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a replacement has the new file's content and permissions, and one that fails leaves
/// the old file. The power cuts check the order of the syncs.
class DurableFilesTest {
  @TempDir Path folder;

  @Test
  void theTargetGetsTheContentAndThePermissions() throws IOException {
    Path target = Files.writeString(folder.resolve("key"), "old");
    Path written = Files.writeString(folder.resolve("key.tmp"), "new");
    Files.setPosixFilePermissions(written, PosixFilePermissions.fromString("r--------"));

    DurableFiles.replace(written, target);

    assertEquals("new", Files.readString(target));
    assertEquals("r--------", PosixFilePermissions.toString(Files.getPosixFilePermissions(target)));
    assertFalse(Files.exists(written));
  }

  @Test
  void aFailureLeavesTheTarget() throws IOException {
    Path target = Files.writeString(folder.resolve("key"), "old");
    Path missing = folder.resolve("missing");
    assertThrows(NoSuchFileException.class, () -> DurableFiles.replace(missing, target));
    assertEquals("old", Files.readString(target));
  }

  @Test
  void aBareNameIsInTheWorkingDirectory() {
    assertEquals(Path.of("").toAbsolutePath(), DurableFiles.directoryOf(Path.of("key")));
  }
}
