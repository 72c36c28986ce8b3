package dev.etcdj.server.durable;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Clears away what a command has made for itself.
public final class Folders {
  private Folders() {}

  /// Removes `folder` with all in it, if it exists.
  public static void delete(Path folder) {
    if (!Files.exists(folder)) {
      return;
    }
    try {
      delete(new RealFileStore(), folder);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + folder, e);
    }
  }

  /// Removes a file, or a directory with all in it. It does not follow symbolic links.
  public static void delete(FileStore files, Path path) throws IOException {
    try {
      files.delete(path);
    } catch (IOException e) {
      if (e instanceof FileSystemException && !(e instanceof DirectoryNotEmptyException)) {
        throw e;
      }
      for (String name : files.list(path)) {
        delete(files, path.resolve(name));
      }
      files.delete(path);
    }
  }
}
