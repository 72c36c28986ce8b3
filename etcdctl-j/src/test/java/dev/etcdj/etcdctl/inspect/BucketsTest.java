package dev.etcdj.etcdctl.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Guarantee: percentiles are those of Prometheus' `histogram_quantile`.
class BucketsTest {
  /// Of the counts at most 1, 2, 4 and anything.
  private static Buckets buckets(double one, double two, double four, double all) {
    TreeMap<Double, Double> counts = new TreeMap<>();
    counts.put(1.0, one);
    counts.put(2.0, two);
    counts.put(4.0, four);
    counts.put(Double.POSITIVE_INFINITY, all);
    return new Buckets(counts);
  }

  @Test
  void valuesLieEvenlyInABucket() {
    assertEquals(0.5, buckets(10, 10, 10, 10).quantile(0.5));
    assertEquals(3, buckets(0, 0, 10, 10).quantile(0.5));
    assertEquals(1.5, buckets(4, 6, 10, 10).quantile(0.5));
    assertEquals(1, buckets(5, 5, 10, 10).quantile(0.5));
  }

  @Test
  void aboveTheLastFiniteBoundNothingMoreIsKnown() {
    assertEquals(4, buckets(0, 0, 0, 10).quantile(0.99));
  }

  @Test
  void noValuesHaveNoPercentile() {
    assertNull(buckets(0, 0, 0, 0).quantile(0.5));
    assertNull(new Buckets(new TreeMap<>()).quantile(0.5));
  }

  @Test
  void onlyWhatWasAddedCounts() {
    assertEquals(buckets(0, 1, 2, 3), buckets(7, 9, 10, 12).since(buckets(7, 8, 8, 9)));
    Buckets afterRestart = buckets(1, 1, 1, 1);
    assertEquals(afterRestart, afterRestart.since(buckets(7, 8, 8, 9)));
  }
}
