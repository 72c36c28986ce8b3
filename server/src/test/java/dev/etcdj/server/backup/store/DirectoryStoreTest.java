package dev.etcdj.server.backup.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a share that is not mounted is an error, and nothing is written to its mount point.
/// A renamed folder stands for the unmounted share.
class DirectoryStoreTest {
  private static final byte[] ONE = {1};

  private @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"mount", "mount/etcd"})
  void failsWhileItsShareIsAway(String root) throws IOException {
    Path mount = folder.resolve("mount");
    ObjectStore writer = new DirectoryStore(folder.resolve(root));
    assertTrue(writer.create("log/1", ONE));
    ObjectStore reader = new DirectoryStore(folder.resolve(root));
    assertEquals(List.of("1"), reader.list("log", "", 9));

    Files.move(mount, folder.resolve("away"));
    Files.createDirectory(mount);
    ObjectStore restarted = new DirectoryStore(folder.resolve(root));
    restarted.expectObjects();
    for (ObjectStore store : List.of(writer, reader, restarted)) {
      for (Executable call :
          List.<Executable>of(
              () -> store.create("log/2", ONE),
              () -> store.put("parts/2", ONE),
              () -> store.get("log/1", 1),
              () -> store.list("log", "", 9),
              () -> store.delete("log/1"),
              () -> store.requireAtomicCreate(7))) {
        assertTrue(assertThrows(IOException.class, call).getMessage().contains("mount its volume"));
      }
    }

    // This fails unless the mount point is empty.
    Files.delete(mount);
    Files.move(folder.resolve("away"), mount);
    assertTrue(writer.create("log/2", ONE));
    assertFalse(restarted.create("log/2", new byte[] {2}));
    assertArrayEquals(ONE, reader.get("log/2", 9));
    assertNull(reader.get("snapshots/1", 9));
  }

  @Test
  void beginsAgainWhenTheOperatorCreatesTheFolderThatTheErrorNames() throws IOException {
    Files.createDirectory(folder.resolve("lost+found"));
    ObjectStore store = new DirectoryStore(folder);
    store.expectObjects();
    String message = assertThrows(IOException.class, () -> store.put("parts/1", ONE)).getMessage();
    Files.createDirectories(Path.of(message.replaceAll(".*mkdir -p '(.*)'.*", "$1")));
    store.put("parts/1", ONE);
    assertArrayEquals(ONE, store.get("parts/1", 9));
  }

  @Test
  void theWriteCheckLeavesNothing() throws IOException {
    new DirectoryStore(folder).requireAtomicCreate(7);
    try (Stream<Path> left = Files.list(folder)) {
      assertEquals(List.of(), left.toList());
    }
  }

  @Test
  void saysWhatIsWrongWithAPath() throws IOException {
    ObjectStore store = new DirectoryStore(Files.createFile(folder.resolve("file")));
    String message = assertThrows(IOException.class, () -> store.put("log/1", ONE)).getMessage();
    assertTrue(message.endsWith("file: not a directory"), message);
  }
}
