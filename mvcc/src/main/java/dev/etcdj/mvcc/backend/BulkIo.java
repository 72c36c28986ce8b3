package dev.etcdj.mvcc.backend;

import java.io.IOException;
import java.nio.channels.FileChannel;

/// How files as large as the store are handled on the disk of the log. Written or freed at one go,
/// gigabytes keep a sync of the log waiting for half a second (bench cases `snapshot`, `defrag`).
/// So they are synced in slices, and a sync of the log waits for one slice at most.
public final class BulkIo {
  /// Written between two syncs.
  public static final int SLICE_BYTES = 256 << 10;

  static final long FREED_BYTES = 4 << 20;

  private BulkIo() {}

  /// Truncates a file in slices and closes it, which blocks in proportion to its size. The file
  /// must have no name and no reader. Use [HeldFile] for a file that somebody else may have opened.
  public static void free(FileChannel held) {
    try (held) {
      for (long size = held.size() - FREED_BYTES; size > 0; size -= FREED_BYTES) {
        held.truncate(size).force(true);
      }
    } catch (IOException ignored) {
      // The rest goes at once.
    }
  }
}
