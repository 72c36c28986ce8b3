package dev.etcdj.core.statemachine.space;

import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.IndexEstimate;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;

/// The heap that a store's key index and leases need. The methods compute which `--memory-limit`
/// gives a member enough heap for them.
///
/// `IndexMemoryTest` checks that the constants of this class match the server's memory budget and
/// the launcher script `bin/lib/memory.sh`.
public record IndexMemory(long bytes) {
  private static final long MEBIBYTE = 1 << 20;
  private static final int HEAP_PERCENT = 40;
  private static final long JVM_BYTES = 128 * MEBIBYTE;
  private static final long MIN_LIMIT_BYTES = 192 * MEBIBYTE;
  private static final long MAX_LAUNCHER_HEAP_BYTES = 31_744 * MEBIBYTE;
  private static final long LIMIT_STEP_BYTES = 32 * MEBIBYTE;

  /// Estimates from a store's rows how much heap the key index and the leases need, without
  /// building the key index. Not thread-safe.
  public static final class Estimator {
    private final IndexEstimate keys = new IndexEstimate(LeaseStore::heapBytesOfKey);
    private long leases;

    /// Adds one row to the estimate. Only the buckets `key` and `lease` count.
    ///
    /// @param value a buffer whose first `length` bytes are the row's value. For a row of the
    ///     bucket `key`, the part that holds the client's value may be omitted.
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

  /// Estimates the heap that the key index and the leases of `backend` need. Scans all key and
  /// lease rows, but skips the values that clients have stored.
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

  /// Returns how many bytes the key index and the leases may use in a heap of `heapBytes`.
  public static long keyIndexLimitBytes(long heapBytes) {
    return heapBytes / 100 * HEAP_PERCENT;
  }

  /// Returns the heap size that the launcher script gives a member whose `--memory-limit` is
  /// `limitBytes`.
  public static long heapBytes(long limitBytes) {
    return Math.min(heapShareBytes(limitBytes), MAX_LAUNCHER_HEAP_BYTES);
  }

  private static long heapShareBytes(long limitBytes) {
    return (Math.max(limitBytes, MIN_LIMIT_BYTES) - JVM_BYTES) / MEBIBYTE * 5 / 8 * MEBIBYTE;
  }

  /// Whether the key index and the leases need less than they may use in a heap of `heapBytes`. A
  /// member accepts new data only while this is true.
  public boolean fits(long heapBytes) {
    return bytes < keyIndexLimitBytes(heapBytes);
  }

  /// Like [#fits], but assumes that the key index and the leases grow by 25%.
  public boolean fitsWithHeadroom(long heapBytes) {
    return bytes + bytes / 4 < keyIndexLimitBytes(heapBytes);
  }

  /// Returns the lowest `--memory-limit`, in steps of 32 MiB, whose heap is large enough for the
  /// key index and the leases to grow by 25%.
  public long requiredMemoryLimitBytes() {
    long limit = MIN_LIMIT_BYTES;
    while (!fitsWithHeadroom(heapShareBytes(limit))) {
      limit += LIMIT_STEP_BYTES;
    }
    return limit;
  }

  /// Returns a message for the operator that says how much heap the key index needs, how much it
  /// may use, and which `--memory-limit` would be enough.
  public String describe(long shareBytes) {
    long heap = heapShareBytes(requiredMemoryLimitBytes());
    return ("the key index needs about %d MiB of memory, and its share of the heap is %d MiB;"
            + " the member needs --memory-limit=%dMiB (a heap of %d MiB%s) or more")
        .formatted(
            Math.ceilDiv(bytes, MEBIBYTE),
            Math.round((double) shareBytes / MEBIBYTE),
            requiredMemoryLimitBytes() / MEBIBYTE,
            heap / MEBIBYTE,
            heap > MAX_LAUNCHER_HEAP_BYTES ? ", which only -Xmx gives" : "");
  }
}
