package dev.etcdj.core.consensus.propose;

import java.util.concurrent.atomic.AtomicLong;

/// A moving average of the time to apply one entry. The apply loop updates it, and any thread may
/// read it.
final class ApplyTimeAverage {
  /// The approximate number of recent entries that the average covers.
  private static final int WINDOW_ENTRIES = 16;

  /// The lowest possible cap on a sample. Without it, an average of 0 would cap every sample at 0.
  private static final long MIN_CAP_NANOS = 10_000;

  private final AtomicLong meanNanos = new AtomicLong();

  /// Adds the time that one entry took to apply. The sample is capped at about four times the
  /// average, so that a single pause, such as a garbage collection, does not distort the average.
  void addSample(long nanos) {
    long mean = meanNanos.getPlain();
    long capped = Math.min(nanos, 4 * mean + MIN_CAP_NANOS);
    meanNanos.setRelease(mean + (capped - mean) / WINDOW_ENTRIES);
  }

  long meanNanos() {
    return meanNanos.getAcquire();
  }
}
