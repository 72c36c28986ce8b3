package dev.etcdj.mvcc.backend;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// Gives back pages of the mapped file behind a walk over many rows. Whoever reads all rows, to
/// compact them or to rebuild the index, would otherwise make the process as large as the store.
/// The pages stay in the system's cache, and whoever still reads them finds them there.
///
/// One thread at a time. Does something on Linux only.
final class WalkedPages {
  /// Read before anything is given back. What lies between the first and the last row goes with it.
  static final long BATCH_BYTES = 16 << 20;

  /// A multiple of every system's page size.
  private static final long ALIGNMENT = 64 << 10;

  private long bytes;
  private long noted;
  private long low = Long.MAX_VALUE;
  private long high;

  /// Takes note of a value that was read where it lies in the map. Of neighbours one is enough.
  void read(ByteBuffer lent) {
    bytes += lent.remaining();
    if (bytes - noted < ALIGNMENT) {
      return;
    }
    long address = MemorySegment.ofBuffer(lent).address();
    low = Math.min(low, address);
    high = Math.max(high, address + lent.remaining());
    noted = bytes;
    if (bytes >= BATCH_BYTES) {
      giveBack(low, high);
      bytes = 0;
      noted = 0;
      low = Long.MAX_VALUE;
      high = 0;
    }
  }

  /// Both addresses must lie in the same map of the file: other memory would lose its contents.
  static void giveBack(long low, long high) {
    long from = (low + ALIGNMENT - 1) & -ALIGNMENT;
    long length = (high & -ALIGNMENT) - from;
    if (length > 0) {
      Madvise.DONT_NEED.advise(from, length);
    }
  }
}
