package dev.etcdj.server.observability.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongConsumer;

/// Counts observations by upper bound. Values are whole units of `unitsPerOne` to the printed one
/// (nanoseconds for a metric in seconds), because Micrometer sorts only whole numbers into the
/// right bucket. Any thread.
public final class Histogram {
  /// Nanoseconds in a second.
  static final double SECONDS = 1e9;

  /// Nanoseconds in a millisecond.
  static final double MILLIS = 1e6;

  /// Observed as it is printed.
  static final double PLAIN = 1;

  private final DistributionSummary summary;
  private final long[] limits;
  private final List<LongConsumer> recorders = new CopyOnWriteArrayList<>();

  /// @param summary has a bucket for each of `limits`, and one for all larger values
  Histogram(DistributionSummary summary, long[] limits) {
    this.summary = summary;
    this.limits = limits;
  }

  /// `count` bounds, each `factor` times the one before.
  static double[] exponential(double first, double factor, int count) {
    double[] bounds = new double[count];
    for (int i = 0; i < count; i++) {
      // Rounded, or 0.001 doubled thirteen times would print as 8.192000000000001.
      bounds[i] = Math.round(first * Math.pow(factor, i) * 1e4) / 1e4;
    }
    return bounds;
  }

  /// Counts one observation, in the histogram's units. A negative one counts as 0.
  public void observe(long units) {
    long counted = Math.max(0, units);
    summary.record((double) counted);
    if (!recorders.isEmpty()) {
      recorders.forEach(recorder -> recorder.accept(counted));
    }
  }

  /// Number of observations.
  public long count() {
    return summary.count();
  }

  /// Copies the counts.
  public Distribution distribution() {
    HistogramSnapshot snapshot = summary.takeSnapshot();
    CountAtBucket[] cumulative = snapshot.histogramCounts();
    long[] counts = new long[cumulative.length];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = (long) (cumulative[i].count() - (i == 0 ? 0 : cumulative[i - 1].count()));
    }
    return new Distribution(limits, counts, (long) snapshot.total());
  }

  DistributionSummary summary() {
    return summary;
  }

  /// The upper bounds of the buckets, in the histogram's units.
  long[] limits() {
    return limits.clone();
  }

  /// Passes each further observation to `recorder`, and returns it.
  LongConsumer forward(LongConsumer recorder) {
    recorders.add(recorder);
    return recorder;
  }

  void stopForwarding(LongConsumer recorder) {
    recorders.remove(recorder);
  }
}
