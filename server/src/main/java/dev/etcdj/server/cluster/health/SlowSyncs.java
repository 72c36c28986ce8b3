package dev.etcdj.server.cluster.health;

import dev.etcdj.wal.WalWriter;
import java.util.concurrent.atomic.AtomicLong;

/// Finds a log's disk that answers, but slowly: the 99th percentile of its syncs is above a limit
/// in each of several seconds in a row. The log's writer counts; one caller at a time may ask.
public final class SlowSyncs implements WalWriter.WalMetrics {
  static final int SECONDS = 5;

  /// A little less than a second: the look that ends a window may be more punctual than the last.
  private static final long WINDOW_NANOS = 950_000_000L;

  final long limitNanos;
  private final WalWriter.WalMetrics next;
  private final AtomicLong syncs = new AtomicLong();
  private final AtomicLong slowSyncs = new AtomicLong();
  private final AtomicLong longestNanos = new AtomicLong();
  private long windowBeganNanos;
  private int slowWindows;

  /// @param limitNanos 0 for none
  /// @param next is told everything, too
  public SlowSyncs(long limitNanos, WalWriter.WalMetrics next, long nowNanos) {
    this.limitNanos = limitNanos;
    this.next = next;
    this.windowBeganNanos = nowNanos;
  }

  @Override
  public void fsynced(long nanos) {
    syncs.incrementAndGet();
    if (limitNanos > 0 && nanos > limitNanos) {
      slowSyncs.incrementAndGet();
    }
    longestNanos.accumulateAndGet(nanos, Math::max);
    next.fsynced(nanos);
  }

  @Override
  public void wrote(long bytes, long nanos) {
    next.wrote(bytes, nanos);
  }

  /// Returns the time of the longest sync that has ended since the last call.
  long takeLongestNanos() {
    return longestNanos.getAndSet(0);
  }

  /// Returns whether the syncs have been slow for [#SECONDS] in a row. To be asked at least once a
  /// second.
  ///
  /// @param stallNanos for how long the sync that is under way has lasted, 0 without one
  boolean areSlow(long nowNanos, long stallNanos) {
    if (nowNanos - windowBeganNanos >= WINDOW_NANOS) {
      windowBeganNanos = nowNanos;
      long ended = syncs.getAndSet(0);
      // A sync may take so long that none ends in a window.
      boolean goesOn = slowWindows > 0 && ended == 0 && stallNanos > 0;
      boolean slow = 100 * slowSyncs.getAndSet(0) > ended || goesOn;
      slowWindows = slow ? Math.min(SECONDS, slowWindows + 1) : 0;
    }
    return slowWindows >= SECONDS;
  }
}
