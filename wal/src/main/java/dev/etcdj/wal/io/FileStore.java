package dev.etcdj.wal.io;

import dev.etcdj.proto.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// The files of a member as the log sees them: the seam where a test loses, tears, stalls or
/// fails writes. What a directory holds (a creation, a rename, a deletion) survives a crash only
/// once [#syncDirectory] has returned, what a file holds only once [StoredFile#sync] has.
///
/// Every method throws `IOException` when the disk refuses, and may have taken effect all the
/// same. An interrupted system call (EINTR) is repeated. Thread-safe.
public interface FileStore {

  /// What [#open] expects of the file and allows on it.
  enum Access {
    /// The file exists and is only read.
    READ,
    /// The file exists and may be changed.
    WRITE,
    /// The file is made, and must not exist yet.
    CREATE
  }

  /// Whether `name` is something that a fresh volume has in its root: `lost+found` of ext4, or the
  /// snapshot or trash directory of a network file system.
  static boolean belongsToVolume(String name) {
    return List.of("lost+found", ".snapshot", ".snapshots", ".zfs", ".trashcan").contains(name);
  }

  /// Whether `path` exists and this user may reach it.
  ///
  /// @throws dev.etcdj.proto.check.StorageException if the disk fails, so that it is unknown
  boolean exists(Path path);

  /// Names in `directory`, ascending; empty when there is no such directory.
  List<String> list(Path directory) throws IOException;

  /// Makes `directory` and what is missing above it, readable by the owner alone.
  void createDirectories(Path directory) throws IOException;

  /// @throws java.nio.file.NoSuchFileException with `READ` and `WRITE`, when there is none
  /// @throws java.nio.file.FileAlreadyExistsException with `CREATE`, when there is one
  StoredFile open(Path file, Access access) throws IOException;

  /// Atomically puts `from` in the place of `to`, which is replaced when it is a file. Open
  /// handles stay valid and keep their locks.
  void rename(Path from, Path to) throws IOException;

  /// Deletes a file or an empty directory; nothing happens when there is none.
  void delete(Path path) throws IOException;

  /// Bytes that files in `directory`, or in what there is of the path to it, can still take;
  /// `Long.MAX_VALUE` on a file system without a size, such as ramfs.
  long usableBytes(Path directory) throws IOException;

  /// Whether `directory` is the root of another file system than the one that holds its name.
  boolean isMountPoint(Path directory) throws IOException;

  /// Makes the names in `directory` durable.
  void syncDirectory(Path directory) throws IOException;

  /// Creates or replaces a small file, atomically and durably.
  ///
  /// @param temporary a name in the same directory; a file that a crash left there is deleted
  default void replace(Path file, Path temporary, ByteBuffer content) throws IOException {
    delete(temporary);
    try (StoredFile written = open(temporary, Access.CREATE)) {
      var _ = written.write(content, 0);
      var _ = written.sync();
    }
    rename(temporary, file);
    syncDirectory(DurableFiles.directoryOf(file));
  }

  /// Deletes a file durably, and returns whether there was one.
  default boolean deleteDurably(Path file) throws IOException {
    if (!exists(file)) {
      return false;
    }
    delete(file);
    syncDirectory(DurableFiles.directoryOf(file));
    return true;
  }
}
