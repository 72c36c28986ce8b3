package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.Digests;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;

/// The SHA-256 of a file's contents in the last 32 bytes of the file, as `snapshot save` leaves it.
public final class FileDigest {
  /// Length of the digest.
  public static final int BYTES = 32;

  private static final int BUFFER_BYTES = 1 << 16;

  private FileDigest() {}

  /// The digest of the first `length` bytes that `in` gives.
  ///
  /// @param step is told of each piece that was read
  /// @throws EOFException when there are fewer
  public static byte[] of(InputStream in, long length, BboltReader.Listener step)
      throws IOException {
    MessageDigest sha256 = Digests.sha256();
    byte[] buffer = new byte[BUFFER_BYTES];
    for (long left = length; left > 0; ) {
      int read = in.read(buffer, 0, (int) Math.min(left, buffer.length));
      if (read < 0) {
        throw new EOFException("the file became shorter while it was read");
      }
      sha256.update(buffer, 0, read);
      step.read(length - left, read);
      left -= read;
    }
    return sha256.digest();
  }

  /// Adds the digest to a file that has none.
  static void append(Path file) throws IOException {
    byte[] digest;
    try (InputStream in = Files.newInputStream(file)) {
      digest = of(in, Files.size(file), (_, _) -> {});
    }
    Files.write(file, digest, StandardOpenOption.APPEND);
  }

  /// Reads all of a file that has one.
  ///
  /// @param step called after each piece
  /// @throws StorageException when the contents are others
  static void check(Path file, Runnable step) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] found = of(in, Math.max(0, Files.size(file) - BYTES), (_, _) -> step.run());
      byte[] expected = in.readNBytes(BYTES);
      if (!Arrays.equals(expected, found)) {
        HexFormat hex = HexFormat.of();
        throw new StorageException(
            file, -1, "contents of SHA-256 " + hex.formatHex(expected), hex.formatHex(found));
      }
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read: " + e.getMessage(), e);
    }
  }
}
