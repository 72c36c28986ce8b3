package dev.etcdj.server.observability.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Prints a registry's meters as Prometheus text (format 0.0.4), exactly as etcd does. The
/// package's description says why Micrometer's Prometheus registry cannot. Any thread.
final class PrometheusText implements Registry.Listener {
  /// @param series by their [#labels]; a counter without a meter is 0
  private record Section(Registry.Family family, Map<String, Optional<Meter>> series) {}

  private final Registry registry;
  private final Map<String, Section> sections = new ConcurrentSkipListMap<>();

  // Printing a fraction is slow, and the bounds of buckets are most of a scrape's fractions.
  private final Map<Double, String> bounds = new ConcurrentHashMap<>();

  private PrometheusText(Registry registry) {
    this.registry = registry;
  }

  static PrometheusText of(Registry registry) {
    PrometheusText text = new PrometheusText(registry);
    registry.subscribe(text);
    return text;
  }

  @Override
  public void added(Registry.Series series) {
    seriesOf(series.family()).put(labels(series.tags()), Optional.of(registry.meterOf(series)));
  }

  @Override
  public void removed(Registry.Series series) {
    seriesOf(series.family()).remove(labels(series.tags()));
  }

  /// Gives a counter a line before it has a meter.
  void addZero(Registry.Family family, Iterable<Tag> tags) {
    seriesOf(family).putIfAbsent(labels(tags), Optional.empty());
  }

  private Map<String, Optional<Meter>> seriesOf(Registry.Family family) {
    return sections.computeIfAbsent(
            family.name(), _ -> new Section(family, new ConcurrentSkipListMap<>()))
        .series;
  }

  /// Appends the families with these names, ascending by name. One without series is left out.
  void print(Predicate<String> names, StringBuilder out) {
    for (Section section : sections.values()) {
      Registry.Family family = section.family;
      if (names.test(family.name()) && !section.series.isEmpty()) {
        out.append("# HELP ").append(family.name()).append(' ').append(family.help()).append('\n');
        out.append("# TYPE ").append(family.name()).append(' ').append(family.type()).append('\n');
        section.series.forEach((labels, meter) -> print(family, labels, meter.orElse(null), out));
      }
    }
  }

  private void print(
      Registry.Family family, String labels, @Nullable Meter meter, StringBuilder out) {
    if (meter instanceof DistributionSummary summary) {
      printHistogram(family, labels, summary.takeSnapshot(), out);
    } else if (meter instanceof io.micrometer.core.instrument.Gauge gauge) {
      line(out.append(family.name()), labels, gauge.value());
    } else {
      line(out.append(family.name()), labels, meter instanceof FunctionCounter c ? c.count() : 0);
    }
  }

  private void printHistogram(
      Registry.Family family, String labels, HistogramSnapshot snapshot, StringBuilder out) {
    String name = family.name();
    double count = 0;
    for (CountAtBucket bucket : snapshot.histogramCounts()) {
      count = bucket.count();
      out.append(name).append("_bucket{").append(labels).append(labels.isEmpty() ? "" : ",");
      double bound = bucket.bucket() / family.unitsPerOne();
      out.append("le=\"").append(bounds.computeIfAbsent(bound, GoNumber::print));
      out.append("\"} ").append(GoNumber.print(count)).append('\n');
    }
    line(out.append(name).append("_sum"), labels, snapshot.total() / family.unitsPerOne());
    line(out.append(name).append("_count"), labels, count);
  }

  /// Appends what follows the name.
  private static void line(StringBuilder out, String labels, double value) {
    if (!labels.isEmpty()) {
      out.append('{').append(labels).append('}');
    }
    out.append(' ').append(GoNumber.print(value)).append('\n');
  }

  /// Returns the tags as they stand between braces.
  private static String labels(Iterable<Tag> tags) {
    StringBuilder out = new StringBuilder();
    for (Tag tag : tags) {
      String value = tag.getValue();
      out.append(out.isEmpty() ? "" : ",").append(tag.getKey()).append("=\"");
      out.append(value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
      out.append('"');
    }
    return out.toString();
  }
}
