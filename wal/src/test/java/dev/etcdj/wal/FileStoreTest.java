package dev.etcdj.wal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.testkit.SystemCallFault;
import dev.etcdj.testkit.disk.FaultyDisk.Call;
import dev.etcdj.testkit.disk.FaultyDisk.Survival;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FileStore.Access;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: the two stores in memory behave as the real one does, and the simulation's store
/// also fails as it does. Method: strace makes the real store's system calls fail.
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

  @ParameterizedTest
  @MethodSource("stores")
  void aHandleKeepsItsFileWhenTheNameIsReplaced(FileStore files) throws IOException {
    Path path = folder.resolve("file");
    Path next = folder.resolve("other/file");
    try (StoredFile replaced = create(files, path, 1);
        StoredFile moved = create(files, next, 2)) {
      files.rename(next, path);
      replaced.preallocate(3);
      moved.preallocate(2);
      assertTrue(replaced.tryLock());
      assertTrue(canLock(files, path));
      files.delete(path);
      assertArrayEquals(new byte[] {1, 0, 0}, contents(replaced));
      assertArrayEquals(new byte[] {2, 0}, contents(moved));
    }
  }

  @ParameterizedTest
  @MethodSource("stores")
  void aRenameNeedsAParentAndReplacesNoDirectoryWithFiles(FileStore files) throws IOException {
    create(files, folder.resolve("a/file"), 1).close();
    create(files, folder.resolve("b/file"), 2).close();
    assertThrows(IOException.class, () -> files.rename(folder.resolve("a"), folder.resolve("b")));
    assertThrows(IOException.class, () -> files.rename(folder.resolve("a"), folder.resolve("c/a")));
    assertEquals(List.of("a", "b"), files.list(folder));
    assertFalse(files.exists(folder.resolve("a/file/below/it")));
  }

  /// The second file gets the descriptor numbers of the first.
  @ParameterizedTest
  @MethodSource("stores")
  void aSecondCloseDoesNothing(FileStore files) throws IOException {
    StoredFile first = create(files, folder.resolve("first"), 1);
    assertTrue(first.tryLock());
    first.close();
    try (StoredFile second = create(files, folder.resolve("second"), 2)) {
      assertTrue(second.tryLock());
      first.close();
      assertFalse(canLock(files, folder.resolve("second")));
    }
  }

  @ParameterizedTest
  @EnumSource(Call.class)
  void aFailedCallThrowsAndKeepsWhatWasSynced(Call call) throws IOException {
    for (boolean takesEffect : List.of(false, true)) {
      FaultyFileStore twin = new FaultyFileStore();
      assertFails(
          twin,
          call,
          () -> {
            twin.failNext(call, takesEffect);
            return () -> {};
          });
    }
    assertFails(new RealFileStore(), call, () -> inject(systemCallOf(call), "EIO")::close);
  }

  private void assertFails(FileStore files, Call call, Supplier<Closeable> fault)
      throws IOException {
    try (StoredFile file = create(files, folder.resolve("file"), 1)) {
      try (Closeable _ = fault.get()) {
        assertThrows(IOException.class, () -> make(call, files, file));
      }
      assertEquals(1, contents(file)[0]);
    }
  }

  /// The twin has no EINTR, so the real store must hide it. The man pages of the other calls do not
  /// list it.
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"LIST", "RENAME", "DELETE"})
  void anInterruptedCallIsRepeated(Call call) throws IOException {
    FileStore files = new RealFileStore();
    try (StoredFile file = create(files, folder.resolve("file"), 1)) {
      SystemCallFault fault = inject(systemCallOf(call), "EINTR");
      try (fault) {
        make(call, files, file);
      }
      assertTrue(fault.wasInjected());
    }
  }

  @Test
  void aFileThatCannotBeExaminedIsNotAbsent() throws IOException {
    FileStore files = new RealFileStore();
    Path path = Files.createFile(folder.resolve("file"));
    try (var _ = SystemCallFault.inject("/access", "EIO", 1, path)) {
      assertThrows(StorageException.class, () -> files.exists(path));
    }
  }

  /// Otherwise a restarted member would find entries in the page cache that no sync ever writes.
  /// strace cannot lose pages, so the real store shows only that it asks the kernel to drop them.
  @Test
  void readersSeeTheDiskAfterAFailedSync() throws IOException {
    FaultyFileStore twin = new FaultyFileStore();
    try (StoredFile file = create(twin, folder.resolve("file"), 1)) {
      twin.failNext(Call.SYNC, false);
      assertThrows(IOException.class, () -> make(Call.SYNC, twin, file));
      assertArrayEquals(new byte[] {1}, contents(file));
    }
    try (StoredFile file = create(new RealFileStore(), folder.resolve("file"), 1)) {
      SystemCallFault fault = inject("fdatasync", "EIO");
      try (fault) {
        assertThrows(IOException.class, file::sync);
      }
      assertLinesMatch(List.of("fdatasync.*", "fadvise64.*DONTNEED. += 0"), fault.trace());
    }
  }

  /// A member deletes the file of an operator's request as soon as it sees it.
  @Test
  void aFileCanBeDeletedWhileItIsCreated() throws Exception {
    FileStore files = new RealFileStore();
    for (int round = 0; round < 200; round++) {
      Path request = folder.resolve("request" + round);
      Thread member =
          Thread.ofPlatform()
              .daemon()
              .start(
                  () -> {
                    while (!request.toFile().delete()) {
                      Thread.yield();
                    }
                  });
      files.open(request, Access.CREATE).close();
      member.join();
    }
    assertEquals(List.of(), files.list(folder));
  }

  @Test
  void aKillMakesNothingDurable() throws IOException {
    FaultyFileStore twin = new FaultyFileStore();
    Path path = Path.of("/file");
    make(Call.WRITE, twin, create(twin, path, 1));
    twin.syncDirectory(path.getParent());
    twin.rename(path, Path.of("/renamed"));
    twin.crash(new Survival.Everything());
    assertArrayEquals(new byte[] {1, 2}, twin.contents(Path.of("/renamed")));
    twin.crash(new Survival.Nothing());
    assertArrayEquals(new byte[] {1}, twin.contents(path));
  }

  private SystemCallFault inject(String systemCall, String error) {
    return SystemCallFault.inject(systemCall, error, 1, folder, folder.resolve("file"));
  }

  private static String systemCallOf(Call call) {
    return switch (call) {
      case LIST -> "getdents64";
      case OPEN -> "openat";
      case READ -> "pread64";
      case WRITE -> "pwrite64";
      case TRUNCATE -> "ftruncate";
      case PREALLOCATE -> "fallocate";
      case LOCK -> "fcntl";
      case SYNC -> "fdatasync";
      case RENAME -> "/^rename";
      case DELETE -> "/^unlink";
      case SYNC_DIRECTORY -> "fsync";
    };
  }

  private void make(Call call, FileStore files, StoredFile file) throws IOException {
    file.write(ByteBuffer.wrap(new byte[] {2}), 1);
    switch (call) {
      case WRITE -> {}
      case LIST -> files.list(folder);
      case OPEN -> files.open(folder.resolve("file"), Access.WRITE).close();
      case READ -> contents(file);
      case TRUNCATE -> file.truncate(1);
      case PREALLOCATE -> file.preallocate(9);
      case LOCK -> assertTrue(file.tryLock());
      case SYNC -> file.sync();
      case RENAME -> files.rename(folder.resolve("file"), folder.resolve("renamed"));
      case DELETE -> files.delete(folder.resolve("file"));
      case SYNC_DIRECTORY -> files.syncDirectory(folder);
    }
  }

  /// Creates a file with one synced byte.
  private static StoredFile create(FileStore files, Path path, int value) throws IOException {
    files.createDirectories(path.getParent());
    StoredFile file = files.open(path, Access.CREATE);
    file.write(ByteBuffer.wrap(new byte[] {(byte) value}), 0);
    file.sync();
    return file;
  }

  private static byte[] contents(StoredFile file) throws IOException {
    ByteBuffer contents = ByteBuffer.allocate((int) file.size());
    file.read(contents, 0);
    return contents.array();
  }

  private static boolean canLock(FileStore files, Path path) throws IOException {
    try (StoredFile file = files.open(path, Access.WRITE)) {
      return file.tryLock();
    }
  }
}
