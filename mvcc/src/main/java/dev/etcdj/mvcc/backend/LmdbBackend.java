package dev.etcdj.mvcc.backend;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// The backend on disk: one LMDB file `db` in a directory, one LMDB database per bucket.
///
/// Beside it lie LMDB's reader table `db-lock` and `db-owner`, locked while the backend is open.
public final class LmdbBackend extends BatchedBackend {
  private LmdbBackend(LmdbEngine engine, BackendOptions options) {
    super(engine, options);
  }

  /// Opens the backend in `directory`, which must exist; an empty one is set up.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when the file is foreign, damaged or cut off,
  ///   is in use, or cannot be written
  public static LmdbBackend open(Path directory, LmdbOptions lmdb, BackendOptions options) {
    LmdbEngine engine = LmdbEngine.open(directory, lmdb, options.nanoClock());
    try {
      return new LmdbBackend(engine, options);
    } catch (RuntimeException e) {
      engine.close();
      throw e;
    }
  }

  /// Loads the native code, which the first [#open] would do otherwise: a fifth of a member's
  /// start, that another thread can take. Never fails.
  public static void preload() {
    LmdbLibrary.preload();
    ZstdLibrary.preload();
  }

  /// Keeps `directory` from being opened by anybody, while its files are replaced.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when a backend is open in it
  public static Hold hold(Path directory) {
    return DirectoryLock.take(directory)::release;
  }

  /// As [#hold], for a directory that may be of something else: that one stays as it is.
  ///
  /// @throws dev.etcdj.proto.check.StorageException also when another program's store lies in it
  public static Hold holdOwn(Path directory) {
    LmdbFile.requireOwn(directory);
    return hold(directory);
  }

  /// Whether `file` begins as the file of such a backend does, whole or not. Reads only.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when it cannot be read
  public static boolean isStore(Path file) {
    return LmdbFileCheck.isLmdb(file);
  }

  /// Copies the file of a backend, whatever its name, so that it can be opened in `directory`.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when a backend is open where it lies
  public static void copyStore(Path file, Path directory) throws IOException {
    Path real = file.toRealPath();
    try (Hold _ = real.endsWith(LmdbFile.NAME) ? holdToRead(real.resolveSibling(".")) : () -> {};
        InputStream contents = Files.newInputStream(real)) {
      Files.copy(contents, directory.resolve(LmdbFile.NAME));
    }
  }

  /// As [#hold], but adds no file, and works on a disk that is mounted read-only.
  private static Hold holdToRead(Path directory) throws IOException {
    Path lock = directory.resolve(DirectoryLock.NAME);
    if (!Files.exists(lock)) {
      return () -> {};
    }
    return Files.isWritable(lock) ? hold(directory) : DirectoryLock.takeShared(lock)::release;
  }

  /// Whether `file` is what [#hold] locks.
  public static boolean isHold(Path file) {
    return file.endsWith(DirectoryLock.NAME);
  }

  /// A directory that nobody can open meanwhile.
  @FunctionalInterface
  public interface Hold extends AutoCloseable {
    @Override
    void close();
  }
}
