package dev.etcdj.server.observability.metrics;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.cumulative.CumulativeDistributionSummary;
import io.micrometer.core.instrument.distribution.DistributionStatisticConfig;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Declares a member's metrics, and registers their series as Micrometer meters. A counter or gauge
/// gets its meter when it is first read, which keeps a member's start short. Any thread.
final class Registry {
  static final String COUNTER = "counter";
  static final String GAUGE = "gauge";
  static final String HISTOGRAM = "histogram";

  /// Micrometer's buckets cover a window of time. Prometheus' buckets never start again, so the
  /// window must not move.
  private static final Clock STOPPED =
      new Clock() {
        @Override
        public long wallTime() {
          return 0;
        }

        @Override
        public long monotonicTime() {
          return 0;
        }
      };

  /// @param unitsPerOne how many recorded units are one printed unit
  record Family(
      String name, String type, String help, List<String> labelNames, double unitsPerOne) {}

  /// @param source the [Counter], [Gauge] or [Histogram] that the member updates
  record Series(Family family, Tags tags, Object source) {}

  /// Learns of series on the thread that adds or removes them, with the registry's lock held.
  interface Listener {
    void added(Series series);

    void removed(Series series);
  }

  private final MeterRegistry meters =
      new SimpleMeterRegistry(SimpleConfig.DEFAULT, STOPPED) {
        /// Leaves out the gauge that the superclass adds for each bucket, which nobody would read.
        @Override
        protected DistributionSummary newDistributionSummary(
            Meter.Id id, DistributionStatisticConfig config, double scale) {
          return new CumulativeDistributionSummary(id, STOPPED, config, scale, false);
        }
      };
  private final Map<String, Family> families = new ConcurrentHashMap<>();
  private final Map<String, Runnable> refreshers = new ConcurrentHashMap<>();

  // Both are guarded by this. The map also keeps the sources alive, which a meter does not.
  private final Map<Object, Series> bySource = new IdentityHashMap<>();
  private final List<Listener> listeners = new ArrayList<>();

  Counter counter(String name, String help) {
    return counters(name, help).with();
  }

  /// A counter of something that is measured elsewhere and need not be whole.
  void counter(String name, String help, DoubleSupplier value) {
    values(name, COUNTER, help).with().bind(value);
  }

  Gauge gauge(String name, String help) {
    return gauges(name, help).with();
  }

  Histogram histogram(String name, String help, double unitsPerOne, double[] bounds) {
    return histograms(name, help, unitsPerOne, bounds).with();
  }

  /// A gauge that is always 1 and tells something by its one label; nothing while that is empty.
  void info(String name, String help, String label, Supplier<String> value) {
    table(
        name,
        GAUGE,
        help,
        () -> {
          String text = value.get();
          return text.isEmpty() ? Map.of() : Map.of(List.of(text), 1L);
        },
        label);
  }

  /// A counter or gauge whose series come and go.
  ///
  /// @param rows the values by their label values; asked at each [#refresh]
  void table(
      String name,
      String type,
      String help,
      Supplier<Map<List<String>, Long>> rows,
      String... labelNames) {
    Vec<Gauge> vec = values(name, type, help, labelNames);
    refreshers.put(
        name,
        () -> {
          synchronized (vec) {
            Map<List<String>, Long> current = rows.get();
            current.forEach((labels, value) -> vec.withKnown(labels).set(value));
            vec.retain(current.keySet(), this::remove);
          }
        });
  }

  Vec<Counter> counters(String name, String help, String... labelNames) {
    Family family = declare(name, COUNTER, help, 1, labelNames);
    return new Vec<>(family, tags -> add(family, tags, new Counter()));
  }

  Vec<Gauge> gauges(String name, String help, String... labelNames) {
    return values(name, GAUGE, help, labelNames);
  }

  private Vec<Gauge> values(String name, String type, String help, String... labelNames) {
    Family family = declare(name, type, help, 1, labelNames);
    return new Vec<>(family, tags -> add(family, tags, new Gauge()));
  }

  Vec<Histogram> histograms(
      String name, String help, double unitsPerOne, double[] bounds, String... labelNames) {
    Family family = declare(name, HISTOGRAM, help, unitsPerOne, labelNames);
    long[] limits = new long[bounds.length];
    // Micrometer reads its count apart from its buckets, so only a last bucket agrees with them.
    double[] buckets = Arrays.copyOf(bounds, bounds.length + 1);
    buckets[bounds.length] = Double.POSITIVE_INFINITY;
    for (int i = 0; i < bounds.length; i++) {
      limits[i] = Math.round(bounds[i] * unitsPerOne);
      buckets[i] = (double) limits[i];
    }
    return new Vec<>(
        family,
        tags -> {
          DistributionSummary summary =
              DistributionSummary.builder(name)
                  .tags(tags)
                  .serviceLevelObjectives(buckets)
                  .distributionStatisticBufferLength(1)
                  .register(meters);
          return add(family, tags, new Histogram(summary, limits));
        });
  }

  private Family declare(
      String name, String type, String help, double unitsPerOne, String... labelNames) {
    Family family = new Family(name, type, help, List.of(labelNames), unitsPerOne);
    if (families.putIfAbsent(name, family) != null) {
      throw new IllegalArgumentException(name + " is there already");
    }
    return family;
  }

  /// Returns the member's own meter of `series`. Only for a [Listener] that was told of it.
  Meter meterOf(Series series) {
    return series.source instanceof Histogram histogram
        ? histogram.summary()
        : register(
            meters, series.family, series.family.name, series.tags, (DoubleSupplier) series.source);
  }

  /// Registers a counter or gauge that reads `source`.
  static Meter register(
      MeterRegistry registry, Family family, String name, Tags tags, DoubleSupplier source) {
    return family.type.equals(COUNTER)
        ? FunctionCounter.builder(name, source, DoubleSupplier::getAsDouble)
            .description(family.help)
            .tags(tags)
            .register(registry)
        : io.micrometer.core.instrument.Gauge.builder(name, source, DoubleSupplier::getAsDouble)
            .description(family.help)
            .tags(tags)
            .register(registry);
  }

  private synchronized <S> S add(Family family, Tags tags, S source) {
    Series series = new Series(family, tags, source);
    bySource.put(source, series);
    for (Listener listener : listeners) {
      listener.added(series);
    }
    return source;
  }

  private synchronized void remove(Object source) {
    Series series = bySource.remove(source);
    if (series != null) {
      meters.remove(meterOf(series));
      listeners.forEach(listener -> listener.removed(series));
    }
  }

  /// Tells `listener` of the present series, and of each change from now on.
  synchronized void subscribe(Listener listener) {
    listeners.add(listener);
    bySource.values().forEach(listener::added);
  }

  /// Tells `listener` that all series are removed, and nothing after that.
  synchronized void unsubscribe(Listener listener) {
    listeners.remove(listener);
    bySource.values().forEach(listener::removed);
  }

  /// Brings the tables with these names up to date.
  void refresh(Predicate<String> names) {
    refreshers.forEach(
        (name, refresher) -> {
          if (names.test(name)) {
            refresher.run();
          }
        });
  }

  /// Ascending by name, including those that have no series yet.
  List<Family> families() {
    return List.copyOf(new TreeMap<>(families).values());
  }
}
