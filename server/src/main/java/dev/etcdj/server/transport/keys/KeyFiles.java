package dev.etcdj.server.transport.keys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Reads files that hold keys.
public final class KeyFiles {
  private KeyFiles() {}

  /// The bytes of a file.
  ///
  /// @throws IllegalArgumentException with one line for the operator when it cannot be read
  public static byte[] read(String path) {
    try {
      return Files.readAllBytes(Path.of(path));
    } catch (NoSuchFileException e) {
      throw new IllegalArgumentException("open " + path + ": no such file or directory", e);
    } catch (IOException e) {
      throw new IllegalArgumentException("read " + path + ": " + e.getMessage(), e);
    }
  }
}
