package dev.etcdj.core.consensus.propose;

import java.util.concurrent.atomic.AtomicLong;

/// How long apply takes for an entry, of late. Measured by the apply loop, read by any thread.
final class ApplyPace {
  /// So many entries make the mean.
  private static final int RECENT = 16;

  /// Even an entry after ones that took no time counts up to this.
  private static final long SHORT_NANOS = 10_000;

  private final AtomicLong meanNanos = new AtomicLong();

  /// One more entry is applied. A single one that met a pause of the machine says little about the
  /// next, so it counts for no more than a few of those before it.
  void took(long nanos) {
    long mean = meanNanos.getPlain();
    long counted = Math.min(nanos, 4 * mean + SHORT_NANOS);
    meanNanos.setRelease(mean + (counted - mean) / RECENT);
  }

  long meanNanos() {
    return meanNanos.getAcquire();
  }
}
