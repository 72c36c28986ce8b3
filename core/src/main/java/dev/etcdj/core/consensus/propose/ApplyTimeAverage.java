package dev.etcdj.core.consensus.propose;

import java.util.concurrent.atomic.AtomicLong;

/// A moving average of the time to apply one entry. The apply loop updates it, and any thread may
/// read it.
final class ApplyTimeAverage {
  /// The approximate number of recent entries that the average covers.
  private static final int WINDOW_ENTRIES = 16;

  /// A sample up to this length always counts in full, even if the average is 0.
  private static final long MIN_CAP_NANOS = 10_000;

  private final AtomicLong meanNanos = new AtomicLong();

  /// Adds the time of one entry. The sample is capped at a few times the average, because one entry
  /// that was delayed by a pause of the machine says little about the next ones.
  void addSample(long nanos) {
    long mean = meanNanos.getPlain();
    long capped = Math.min(nanos, 4 * mean + MIN_CAP_NANOS);
    meanNanos.setRelease(mean + (capped - mean) / WINDOW_ENTRIES);
  }

  long meanNanos() {
    return meanNanos.getAcquire();
  }
}
