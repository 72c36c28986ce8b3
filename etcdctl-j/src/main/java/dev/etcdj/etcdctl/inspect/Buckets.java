package dev.etcdj.etcdctl.inspect;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A histogram as Prometheus has it.
///
/// @param counts by upper bound, how many values were at most that; the last bound is infinite
public record Buckets(NavigableMap<Double, Double> counts) {
  /// How many values there were.
  public double total() {
    return counts.isEmpty() ? 0 : counts.lastEntry().getValue();
  }

  /// Returns how many values were certainly above `bound`.
  public double countAbove(double bound) {
    Map.Entry<Double, Double> bucket = counts.ceilingEntry(bound);
    return bucket == null ? 0 : total() - bucket.getValue();
  }

  /// Returns a lower bound of the sum of the values that were certainly above `bound`.
  public double sumAbove(double bound) {
    double sum = 0;
    for (Map.Entry<Double, Double> below : counts.tailMap(bound, true).entrySet()) {
      Map.Entry<Double, Double> bucket = counts.higherEntry(below.getKey());
      if (bucket != null) {
        sum += below.getKey() * (bucket.getValue() - below.getValue());
      }
    }
    return sum;
  }

  /// What was added since `before`. A member that has started anew counts from zero again.
  public Buckets since(Buckets before) {
    if (total() < before.total()) {
      return this;
    }
    TreeMap<Double, Double> added = new TreeMap<>();
    counts.forEach(
        (bound, count) -> added.put(bound, count - before.counts.getOrDefault(bound, 0.0)));
    return new Buckets(added);
  }

  /// The value that the share `share` of all values does not exceed; null: there are no values.
  /// Inside a bucket values are taken to lie evenly. Of those above the last finite bound nothing
  /// more is known, and the answer is that bound: as Prometheus' `histogram_quantile`.
  public @Nullable Double quantile(double share) {
    double total = total();
    if (total <= 0) {
      return null;
    }
    double rank = share * total;
    double lower = 0;
    double below = 0;
    for (Map.Entry<Double, Double> bucket : counts.entrySet()) {
      double upper = bucket.getKey();
      double count = bucket.getValue();
      if (count >= rank && count > below) {
        return Double.isInfinite(upper)
            ? lower
            : lower + (upper - lower) * (rank - below) / (count - below);
      }
      lower = upper;
      below = count;
    }
    return lower;
  }
}
