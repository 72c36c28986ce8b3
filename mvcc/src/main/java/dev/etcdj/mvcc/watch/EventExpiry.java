package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;

/// Frees recent events and chunks of history after a few seconds, down to a small reserve. By then
/// the watchers that keep up have been sent them, and any other watcher reads them from the store.
/// Meanwhile it trims both caches to their limit, which falls when others need the memory.
@OwnedBy("watch-sync")
final class EventExpiry {
  /// An event stays for one to two such intervals.
  static final long INTERVAL_NANOS = 3_000_000_000L;

  static final long TRIM_NANOS = 250_000_000;

  private static final long MAX_RESERVE_BYTES = 2 << 20;

  private final SyncedGroup group;
  private final HistoryCache cache;
  private final long reserveBytes;

  /// Whether an interval is running. The apply loop reads it in [#needsStart].
  private volatile boolean running;

  private long dueNanos;
  private long trimDueNanos;
  private long revisionAtStart;

  EventExpiry(SyncedGroup group, HistoryCache cache, long ringBytes) {
    this.group = group;
    this.cache = cache;
    this.reserveBytes = Math.min(MAX_RESERVE_BYTES, ringBytes / 4);
  }

  /// Whether watch-sync must be woken to start an interval. Any thread.
  boolean needsStart() {
    return !running && group.recent.bytes() > reserveBytes;
  }

  /// Ends the interval if it is over, and starts one if there is something to free.
  void run(long nowNanos) {
    if (running && nowNanos - trimDueNanos >= 0) {
      group.trim();
      cache.trim(nowNanos);
      trimDueNanos = nowNanos + TRIM_NANOS;
    }
    if (running && nowNanos - dueNanos >= 0) {
      group.expireThrough(revisionAtStart, reserveBytes);
      cache.expire(reserveBytes);
      running = false;
    }
    if (needsStart() || (!running && cache.bytes() > reserveBytes)) {
      revisionAtStart = group.last();
      dueNanos = nowNanos + INTERVAL_NANOS;
      trimDueNanos = nowNanos + TRIM_NANOS;
      running = true;
    }
  }

  long nanosUntilDue(long nowNanos) {
    return running
        ? Math.max(0, Math.min(dueNanos - nowNanos, trimDueNanos - nowNanos))
        : Long.MAX_VALUE;
  }
}
