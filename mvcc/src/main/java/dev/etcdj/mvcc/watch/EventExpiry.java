package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.Collection;

/// Frees a recent event once the watchers that keep up have been sent it, so that its value dies
/// young. Any other watcher reads it from the store. It also trims the cache of history.
@OwnedBy("watch-sync")
final class EventExpiry {
  static final long INTERVAL_NANOS = 100_000_000;

  /// An interval may visit every watcher, so many watchers make it longer.
  private static final long NANOS_PER_WATCHER = 2_000;

  /// A watcher that has not taken an event after one to two such times does not keep up.
  static final long MAX_LAG_NANOS = 3_000_000_000L;

  /// Each cache may keep this much while the timer rests.
  static final long RESERVE_BYTES = 256 << 10;

  private final SyncedGroup group;
  private final HistoryCache cache;
  private final Collection<ClientStream> streams;

  /// Whether an interval is running. The apply loop reads it in [#needsStart].
  private volatile boolean running;

  private long dueNanos;

  /// The last revision at `lagStartNanos`.
  private long lagRevision;

  private long lagStartNanos;

  EventExpiry(SyncedGroup group, HistoryCache cache, Collection<ClientStream> streams) {
    this.group = group;
    this.cache = cache;
    this.streams = streams;
  }

  /// Whether watch-sync must be woken to start an interval. Any thread.
  boolean needsStart() {
    return !running && group.recent.exceeds(RESERVE_BYTES);
  }

  /// Ends the interval if it is over, and starts one if there is something to free.
  void run(long nowNanos) {
    if (running && nowNanos - dueNanos >= 0) {
      expireEvents(nowNanos);
      cache.trim(nowNanos);
      running = false;
    }
    if (needsStart() || (!running && cache.bytes() > RESERVE_BYTES)) {
      dueNanos = nowNanos + Math.max(INTERVAL_NANOS, group.open() * NANOS_PER_WATCHER);
      running = true;
    }
  }

  private void expireEvents(long nowNanos) {
    // Read before the watchers' positions, which then cover all marks up to it.
    long last = group.last();
    long oldest = group.recent.first();
    if (lagRevision < oldest || nowNanos - lagStartNanos >= MAX_LAG_NANOS) {
      oldest = Math.max(oldest, lagRevision + 1);
      lagRevision = last;
      lagStartNanos = nowNanos;
    }
    long needed = last + 1;
    for (ClientStream stream : streams) {
      needed = Math.min(needed, stream.firstUnsentFrom(oldest));
    }
    group.expireBelow(needed, RESERVE_BYTES);
  }

  long nanosUntilDue(long nowNanos) {
    return running ? Math.max(0, dueNanos - nowNanos) : Long.MAX_VALUE;
  }
}
