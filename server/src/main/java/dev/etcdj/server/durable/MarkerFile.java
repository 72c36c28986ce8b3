package dev.etcdj.server.durable;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/// A file in the data directory that tells the next start of the member what to do first.
///
/// Only [#RECOVERING] is written and deleted through the given [FileStore], because the simulation
/// runs recoveries. The other two are always written on the real disk.
public enum MarkerFile {
  /// `member/snap/damaged`, which is empty: the member has found damage in its store, so the next
  /// start verifies every value. Neither its creation nor its deletion is synced.
  ///
  /// Other starts do not read the values. Without this file, a member that has exited on a damaged
  /// value would rejoin its cluster, possibly lead it, and exit again at the next read of it.
  DAMAGED("damaged"),

  /// `member/snap/recovering`: the member becomes the only one of its cluster, and raises the
  /// revision. [QuorumRecovery#request] describes the contents.
  ///
  /// The file is durable before the WAL or the store changes, and is deleted when both are durable.
  /// So no crash leaves a member that has removed the others but kept its revision, or the reverse.
  RECOVERING("recovering"),

  /// `refetch`: the member replaces its data with a copy from the cluster. [RefetchRequest]
  /// describes the contents.
  ///
  /// Its deletion is durable. If a power failure brought it back, its vote would be older than the
  /// vote in the WAL.
  REFETCH("refetch");

  private final String fileName;

  MarkerFile(String fileName) {
    this.fileName = fileName;
  }

  public Path path(DataDir dir) {
    return (this == REFETCH ? dir.root() : dir.snap()).resolve(fileName);
  }

  /// Whether the file exists on the real disk.
  public boolean exists(DataDir dir) {
    return exists(new RealFileStore(), dir);
  }

  public boolean exists(FileStore files, DataDir dir) {
    return files.exists(path(dir));
  }

  /// Creates or replaces the file. Except for [#DAMAGED], this is atomic, and durable on return.
  void write(FileStore files, DataDir dir, String text) throws IOException {
    Path path = path(dir);
    switch (this) {
      case DAMAGED -> Files.writeString(path, text);
      case RECOVERING -> {
        createSnapDirectory(files, dir);
        files.replace(path, path.resolveSibling("tmp-" + fileName), US_ASCII.encode(text));
      }
      case REFETCH -> {
        // A FileStore would hide it from a member that runs as another user than this process.
        DurableFiles.replace(Files.writeString(path.resolveSibling(fileName + ".tmp"), text), path);
      }
    }
  }

  /// Deletes the file. Except for [#DAMAGED], this is durable on return.
  void delete(FileStore files, DataDir dir) throws IOException {
    Path path = path(dir);
    switch (this) {
      case DAMAGED -> Files.delete(path);
      case RECOVERING -> {
        files.delete(path);
        files.syncDirectory(dir.snap());
      }
      case REFETCH -> {
        Files.delete(path);
        DurableFiles.syncDirectory(dir.root());
      }
    }
  }

  private static void createSnapDirectory(FileStore files, DataDir dir) throws IOException {
    // A store in memory has no durable directory.
    files.createDirectories(dir.snap());
    Path member = Objects.requireNonNull(dir.snap().getParent());
    files.syncDirectory(member);
    // The operator may just have renamed data that was set aside.
    files.syncDirectory(DurableFiles.directoryOf(member));
  }
}
