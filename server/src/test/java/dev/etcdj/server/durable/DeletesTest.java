package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: cleaning up after a restore or a crash deletes nothing that belongs to somebody else.
class DeletesTest {
  private @TempDir Path folder;

  private RestoredDataDir restore() throws Exception {
    ServerConfig config = ServerConfig.builder().storage(c -> c.dataDir(root())).build();
    return new RestoredDataDir(config.storage());
  }

  private Path root() {
    return folder.resolve("data");
  }

  @Test
  void aFailedRestoreKeepsWhatHasAppearedInTheDirectoryThatItCreated() throws Exception {
    try (RestoredDataDir restore = restore()) {
      var _ = restore.begin();
      Files.writeString(root().resolve("mounted-late"), "kept");
    }
    assertEquals("kept", Files.readString(root().resolve("mounted-late")));
    assertFalse(Files.exists(root().resolve("restoring")));
  }

  @Test
  void aRestoreLeavesARunningOneAlone() throws Exception {
    try (RestoredDataDir running = restore()) {
      Path store = Files.writeString(running.begin().db(), "kept");
      try (RestoredDataDir second = restore()) {
        assertThrows(IOException.class, second::begin);
      }
      assertEquals("kept", Files.readString(store));
    }
  }

  @Test
  void aRestoreReplacesOneThatWasCutOff() throws Exception {
    DataDir parts = new DataDir(new DataDir(root()).restoring());
    Files.createDirectories(parts.snap());
    Files.writeString(parts.db(), "half");
    try (RestoredDataDir restore = restore()) {
      assertFalse(Files.exists(restore.begin().db()));
    }
  }

  @Test
  void noSymbolicLinkIsFollowed() throws Exception {
    Path foreign = Files.createDirectory(folder.resolve("foreign"));
    Path file = Files.writeString(foreign.resolve("file"), "kept");
    DataDir dir = new DataDir(root());
    dir.prepare();
    Files.createSymbolicLink(dir.snap().resolve("tmp"), foreign);
    dir.removeLeftovers();
    assertTrue(Files.exists(file));

    Files.createSymbolicLink(dir.snap().resolve("link"), foreign);
    Folders.delete(new RealFileStore(), root());
    assertFalse(Files.exists(root()));
    assertTrue(Files.exists(file));
  }
}
