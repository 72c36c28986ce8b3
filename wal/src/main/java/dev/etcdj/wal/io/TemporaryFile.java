package dev.etcdj.wal.io;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file in the system's temporary directory, for a library that writes only to paths. Only its
/// owner can read it, and [#close] deletes it.
public record TemporaryFile(Path path) implements Closeable {
  public static TemporaryFile create(String suffix) throws IOException {
    return new TemporaryFile(Files.createTempFile("etcd-j", suffix));
  }

  /// Opens a stream, which stays readable after the file is deleted.
  public InputStream read() throws IOException {
    return Files.newInputStream(path);
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(path);
  }
}
