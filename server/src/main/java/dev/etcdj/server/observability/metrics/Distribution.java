package dev.etcdj.server.observability.metrics;

import java.util.Arrays;

/// The counts of a [Histogram] at one moment, in its units. Immutable.
public final class Distribution {
  /// Has no observation, and can be combined with any other distribution.
  public static final Distribution EMPTY = new Distribution(new long[0], new long[0], 0);

  private final long[] limits;
  private final long[] counts;
  private final long sum;

  Distribution(long[] limits, long[] counts, long sum) {
    this.limits = limits;
    this.counts = counts;
    this.sum = sum;
  }

  Distribution plus(Distribution other) {
    return counts.length == 0 ? other : add(other, 1);
  }

  /// Returns what the same histogram has observed after `earlier`.
  public Distribution since(Distribution earlier) {
    return add(earlier, -1);
  }

  private Distribution add(Distribution other, int sign) {
    long[] result = counts.clone();
    for (int i = 0; i < other.counts.length; i++) {
      result[i] += sign * other.counts[i];
    }
    return new Distribution(limits, result, sum + sign * other.sum);
  }

  public long count() {
    return Arrays.stream(counts).sum();
  }

  public long sum() {
    return sum;
  }

  /// Interpolates within a bucket, as Prometheus does. Returns 0 if nothing was observed.
  public long quantile(double quantile) {
    double rank = quantile * (double) count();
    for (int i = 0; i < counts.length; i++) {
      double count = (double) counts[i];
      if (count > 0 && rank <= count) {
        long width = i < limits.length ? limits[i] - lowerLimit(i) : 0;
        return lowerLimit(i) + Math.round((double) width * rank / count);
      }
      rank -= count;
    }
    return 0;
  }

  /// Returns the lower limit of the highest bucket that is not empty.
  public long maxAtLeast() {
    int bucket = counts.length - 1;
    while (bucket > 0 && counts[bucket] == 0) {
      bucket--;
    }
    return lowerLimit(bucket);
  }

  private long lowerLimit(int bucket) {
    return bucket <= 0 ? 0 : limits[bucket - 1];
  }
}
