package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.bbolt.BboltReader;
import java.util.concurrent.atomic.AtomicLongArray;

/// Finds the parts of a file that all its readers are done with, each of whom reads a byte once at
/// most and in any order. A part with bytes that nobody reads is never found. Thread-safe.
final class SpentParts implements BboltReader.Listener {
  static final long PART_BYTES = 8 << 20;

  private final AtomicLongArray readBytes;
  private final long spentAt;
  private final BboltReader.Listener spent;

  /// @param spent is told of each part once, on the thread that has read the last of it
  SpentParts(long fileBytes, int readers, BboltReader.Listener spent) {
    this.readBytes = new AtomicLongArray((int) (fileBytes / PART_BYTES));
    this.spentAt = readers * PART_BYTES;
    this.spent = spent;
  }

  @Override
  public void read(long offset, long bytes) {
    long end = Math.min(offset + bytes, readBytes.length() * PART_BYTES);
    for (long at = offset; at < end; ) {
      int part = (int) (at / PART_BYTES);
      long within = Math.min(end, (part + 1) * PART_BYTES) - at;
      if (readBytes.addAndGet(part, within) == spentAt) {
        spent.read(part * PART_BYTES, PART_BYTES);
      }
      at += within;
    }
  }
}
