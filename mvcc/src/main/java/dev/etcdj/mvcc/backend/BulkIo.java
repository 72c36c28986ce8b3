package dev.etcdj.mvcc.backend;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// How files as large as the store are handled on the disk of the log. Written or freed at one go,
/// gigabytes keep a sync of the log waiting for half a second (bench cases `snapshot`, `defrag`).
/// So they are synced in slices, and a sync of the log waits for one slice at most.
public final class BulkIo {
  /// Written between two syncs.
  public static final int SLICE_BYTES = 256 << 10;

  private static final long FREED_BYTES = 4 << 20;

  private BulkIo() {}

  /// Opens a file that is about to lose its name, so that its blocks stay until [#free].
  ///
  /// @return null when it is small, has another name that somebody may need, or cannot be opened
  public static @Nullable FileChannel hold(Path file) {
    try {
      boolean worthwhile =
          Files.size(file) > FREED_BYTES
              && !Files.isSymbolicLink(file)
              && Files.getAttribute(file, "unix:nlink").equals(1);
      return worthwhile ? FileChannel.open(file, StandardOpenOption.WRITE) : null;
    } catch (IOException | UnsupportedOperationException cannot) {
      return null;
    }
  }

  /// Closes what [#hold] has opened.
  ///
  /// @param unused whether the file has no name and no reader any more. It is then cut down step by
  ///     step first, which blocks for as long as it is large
  public static void free(FileChannel held, boolean unused) {
    try (held) {
      for (long size = held.size() - FREED_BYTES; unused && size > 0; size -= FREED_BYTES) {
        held.truncate(size).force(true);
      }
    } catch (IOException ignored) {
      // The rest goes at once.
    }
  }
}
