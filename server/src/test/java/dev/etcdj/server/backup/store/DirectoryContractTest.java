package dev.etcdj.server.backup.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.testkit.SystemCallFault;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The contract on a directory whose system calls fail.
class DirectoryContractTest extends RealStoreContract {
  private static final byte[] ONE = {1};

  private @TempDir Path folder;
  private Path root;
  private boolean repeats;

  @BeforeEach
  void open() throws IOException {
    root = Files.createDirectory(folder.resolve("share"));
    store = new DirectoryStore(root);
  }

  /// No local file system repeats link(2) as NFS does, so this method repeats the call.
  @Override
  protected boolean create(String name, byte[] contents) throws IOException {
    boolean created = super.create(name, contents);
    return repeats ? super.create(name, contents) : created;
  }

  @Override
  protected Closeable failWrite(WriteFault fault) {
    repeats = fault == WriteFault.REPEATED;
    return switch (fault) {
      case CUT_OFF -> SystemCallFault.inject("fdatasync,/^unlink", "EIO", 1)::close;
      case RESPONSE_LOST -> SystemCallFault.inject("fsync", "EIO", 1)::close;
      case REPEATED -> () -> repeats = false;
    };
  }

  @Override
  protected Closeable disconnect() throws IOException {
    Path away = Files.move(root, folder.resolve("away"));
    return () -> Files.move(away, root);
  }

  /// A caller that finds its own object after a failure takes it for durable.
  @Test
  void aSecondAttemptSyncsTheNamesThatTheFirstLeft() throws IOException {
    for (Path directory : List.of(root, root, root.resolve("log"), root.resolve("log"))) {
      try (var _ = SystemCallFault.inject("fsync", "EIO", 1, directory)) {
        assertThrows(IOException.class, () -> create("log/1", ONE));
      }
    }
    assertFalse(create("log/1", ONE));
  }

  @Test
  void aFailedRenameLeavesNoFile() throws IOException {
    try (var _ = SystemCallFault.inject("/^rename", "EIO", 1)) {
      assertThrows(IOException.class, () -> put("log/1", ONE));
    }
    assertEquals(List.of(), list("log", "", 9));
  }
}
