package dev.etcdj.server.durable;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Path;

/// The directory `restoring`, in which one process at a time builds a data directory. That process
/// locks a file in it. What lies there without the lock is a restore that was cut off, on which no
/// member has ever run.
public final class RestoreScratch implements AutoCloseable {
  private static final String LOCK = "lock";

  private final FileStore files;
  private final Path path;
  private final StoredFile lock;

  private RestoreScratch(FileStore files, Path path, StoredFile lock) {
    this.files = files;
    this.path = path;
    this.lock = lock;
  }

  /// Creates and locks the directory, and removes a restore that was cut off.
  ///
  /// @throws IOException also if another restore is running
  public static RestoreScratch take(FileStore files, DataDir dir) throws IOException {
    Path path = dir.restoring();
    files.createDirectories(path);
    Path file = path.resolve(LOCK);
    StoredFile lock =
        files.open(file, files.exists(file) ? FileStore.Access.WRITE : FileStore.Access.CREATE);
    try {
      if (!lock.tryLock()) {
        throw new IOException("another restore is running in " + path);
      }
      deleteAllButLock(files, path);
      return new RestoreScratch(files, path, lock);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  private static void deleteAllButLock(FileStore files, Path path) throws IOException {
    for (String name : files.list(path)) {
      if (!name.equals(LOCK)) {
        Folders.delete(files, path.resolve(name));
      }
    }
  }

  /// Removes the directory. The lock is closed first, because FUSE and NFS keep an open file under
  /// another name when it is deleted.
  @Override
  public void close() throws IOException {
    try (lock) {
      deleteAllButLock(files, path);
    }
    files.delete(path.resolve(LOCK));
    try {
      files.delete(path);
    } catch (DirectoryNotEmptyException _) {
      // Another restore has taken it, or FUSE has not seen the close yet.
    }
  }
}
