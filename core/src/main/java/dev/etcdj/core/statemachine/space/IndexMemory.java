package dev.etcdj.core.statemachine.space;

import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.IndexEstimate;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;

/// The heap that a store's key index and leases need, and the memory limit that provides it.
///
/// `IndexMemoryTest` checks that the constants match the server's memory budget and
/// `bin/lib/memory.sh`.
public record IndexMemory(long bytes) {
  private static final long MEBIBYTE = 1 << 20;
  private static final int HEAP_PERCENT = 40;
  private static final long JVM_BYTES = 128 * MEBIBYTE;
  private static final long MIN_LIMIT_BYTES = 192 * MEBIBYTE;
  private static final long LIMIT_STEP_BYTES = 32 * MEBIBYTE;

  /// Estimates the heap from a store's rows, without building the index. Not thread-safe.
  public static final class Estimator {
    private final IndexEstimate keys = new IndexEstimate(LeaseStore::heapBytesOfKey);
    private long leases;

    /// @param value a buffer whose first `length` bytes are the row's value, or only its head (the
    ///     part without the client's value)
    /// @throws dev.etcdj.proto.check.StorageException if the row is corrupt
    public void add(Bucket bucket, byte[] key, byte[] value, int length) {
      if (bucket == Bucket.KEY) {
        keys.add(key, value, length);
      } else if (bucket == Bucket.LEASE) {
        leases++;
      }
    }

    public IndexMemory result() {
      return new IndexMemory(keys.bytes() + leases * LeaseStore.HEAP_BYTES_PER_LEASE);
    }
  }

  /// Estimates the heap for a store. It scans all key and lease rows, but skips the clients'
  /// values.
  public static IndexMemory of(Backend backend) {
    Estimator estimator = new Estimator();
    try (ReadView view = backend.read()) {
      view.scanHeads(
          new byte[0],
          null,
          (key, head) -> {
            estimator.add(Bucket.KEY, key, head.bytes(), head.length());
            return true;
          });
      view.scanLent(
          Bucket.LEASE,
          new byte[0],
          null,
          (key, value, length) -> {
            estimator.add(Bucket.LEASE, key, value, length);
            return true;
          });
    }
    return estimator.result();
  }

  /// Returns how much of a heap of `heapBytes` the index may use.
  public static long shareBytes(long heapBytes) {
    return heapBytes / 100 * HEAP_PERCENT;
  }

  /// The heap that the launcher gives a member with this memory limit.
  public static long heapBytes(long limitBytes) {
    return (Math.max(limitBytes, MIN_LIMIT_BYTES) - JVM_BYTES) / MEBIBYTE * 5 / 8 * MEBIBYTE;
  }

  /// Whether the index is smaller than its share of the heap, so that the member accepts writes.
  public boolean fits(long heapBytes) {
    return bytes < shareBytes(heapBytes);
  }

  /// Whether the index would still fit after it grows by 25%.
  public boolean fitsWithHeadroom(long heapBytes) {
    return bytes + bytes / 4 < shareBytes(heapBytes);
  }

  /// The lowest memory limit, in steps of 32 MiB, with which the index [#fitsWithHeadroom].
  public long limitBytes() {
    long limit = MIN_LIMIT_BYTES;
    while (!fitsWithHeadroom(heapBytes(limit))) {
      limit += LIMIT_STEP_BYTES;
    }
    return limit;
  }

  /// Returns a message for the operator with the index size, its share of the heap, and a
  /// sufficient memory limit.
  public String describe(long shareBytes) {
    return ("the key index needs about %d MiB of memory, and its share of the heap is %d MiB;"
            + " the member needs --memory-limit=%dMiB (a heap of %d MiB) or more")
        .formatted(
            Math.ceilDiv(bytes, MEBIBYTE),
            Math.round((double) shareBytes / MEBIBYTE),
            limitBytes() / MEBIBYTE,
            heapBytes(limitBytes()) / MEBIBYTE);
  }
}
