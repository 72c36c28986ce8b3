package dev.etcdj.proto.files;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;

/// Makes files and their names survive a power failure. A method that fails may have taken effect.
public final class DurableFiles {
  private DurableFiles() {}

  /// Puts the finished file `written` in the place of `target`, which is in the same directory. A
  /// crash leaves the old content or all of the new one, and only the new one after this returns.
  /// The file keeps its owner and permissions.
  public static void replace(Path written, Path target) throws IOException {
    sync(written);
    rename(written, target);
  }

  /// As [#replace], for a file that the caller has synced.
  public static void rename(Path synced, Path target) throws IOException {
    Files.move(synced, target, StandardCopyOption.ATOMIC_MOVE);
    syncDirectory(directoryOf(target));
  }

  /// Makes the content of `file` durable, but not its name.
  public static void sync(Path file) throws IOException {
    force(file, "file");
  }

  /// Makes the names in `directory` durable.
  public static void syncDirectory(Path directory) throws IOException {
    force(directory, "directory");
  }

  /// The directory that holds the name of `file`.
  public static Path directoryOf(Path file) {
    return Objects.requireNonNull(file.toAbsolutePath().getParent());
  }

  private static void force(Path path, String kind) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      try {
        channel.force(true);
      } catch (ClosedChannelException interrupted) {
        throw interrupted;
      } catch (IOException e) {
        // The JDK's message is only the error's text, such as "Invalid argument".
        throw new IOException("failed to fsync %s %s: %s".formatted(kind, path, e.getMessage()), e);
      }
    }
  }
}
