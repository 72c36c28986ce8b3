package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FileStore.Access;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: the two stores in memory behave as the real one does.
class FileStoreTest {
  @TempDir Path folder;

  static List<FileStore> stores() {
    return List.of(new RealFileStore(), new MemoryFileStore(), new FaultyFileStore());
  }

  @ParameterizedTest
  @MethodSource("stores")
  void bytesThatWereCutOffReadAsZeros(FileStore files) throws IOException {
    files.createDirectories(folder);
    try (StoredFile file = files.open(folder.resolve("file"), Access.CREATE)) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), 1);
      file.truncate(2);
      file.preallocate(5);
      file.preallocate(1);
      file.truncate(9);
      ByteBuffer read = ByteBuffer.allocate(9);
      assertEquals(5, file.read(read, 0));
      assertEquals(-1, file.read(read, file.size()));
      assertEquals(ByteBuffer.wrap(new byte[] {0, 1, 0, 0, 0}), read.flip());
    }
  }

  @ParameterizedTest
  @MethodSource("stores")
  void aRenamedDirectoryKeepsItsFilesAndTheirLocks(FileStore files) throws IOException {
    Path before = folder.resolve("wal.tmp/file");
    Path after = folder.resolve("wal/file");
    files.createDirectories(before.getParent());
    try (StoredFile holder = files.open(before, Access.CREATE)) {
      assertTrue(holder.tryLock());
      files.rename(before.getParent(), after.getParent());
      assertFalse(canLock(files, after));
      assertFalse(canLock(files, after), "closing another handle has released the lock");
    }
    assertTrue(canLock(files, after));
    assertEquals(List.of("wal"), files.list(folder));
    assertThrows(NoSuchFileException.class, () -> files.open(before, Access.CREATE));
    assertThrows(FileAlreadyExistsException.class, () -> files.open(after, Access.CREATE));
    assertThrows(IOException.class, () -> files.delete(after.getParent()));
    files.delete(after);
    assertFalse(files.exists(after));
  }

  private static boolean canLock(FileStore files, Path path) throws IOException {
    try (StoredFile file = files.open(path, Access.WRITE)) {
      return file.tryLock();
    }
  }
}
