package dev.etcdj.mvcc.backend;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// How a backend batches its commits, and whom it talks to.
///
/// @param batchOperations a memtable with this many operations is frozen (LIM-22)
/// @param batchBytes and so is one with this many bytes of keys and values
/// @param batchIntervalNanos and so is one this old, counted from its first write batch (LIM-22)
/// @param retryNanos pause before a commit that found no room is tried again
/// @param nanoClock monotonic
/// @param wake tells the runner of [Backend#doWork] that [Backend#nanosUntilDue] has shrunk; any
///   thread, must not block
public record BackendOptions(
    int batchOperations,
    long batchBytes,
    long batchIntervalNanos,
    long retryNanos,
    LongSupplier nanoClock,
    Runnable wake,
    BackendListener listener) {
  /// etcd's cadence: every 100 ms or 10 000 operations (LIM-22), or 64 MiB.
  public static BackendOptions of(LongSupplier nanoClock, Runnable wake) {
    return new BackendOptions(
        10_000,
        64 << 20,
        TimeUnit.MILLISECONDS.toNanos(100),
        TimeUnit.SECONDS.toNanos(1),
        nanoClock,
        wake,
        failure -> {});
  }

  /// With another cadence.
  public BackendOptions withCadence(int operations, long intervalNanos) {
    return new BackendOptions(
        operations, batchBytes, intervalNanos, retryNanos, nanoClock, wake, listener);
  }

  /// With memtables of another size.
  public BackendOptions withBatchBytes(long bytes) {
    return new BackendOptions(
        batchOperations, bytes, batchIntervalNanos, retryNanos, nanoClock, wake, listener);
  }

  /// With another listener.
  public BackendOptions withListener(BackendListener other) {
    return new BackendOptions(
        batchOperations, batchBytes, batchIntervalNanos, retryNanos, nanoClock, wake, other);
  }
}
