package dev.etcdj.etcdctl.inspect;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What a member's `/metrics` says, by the names of the metrics.
/// Source: Prometheus' text format 0.0.4.
public record MetricsPage(Map<String, List<Series>> series) {
  /// A page that says nothing.
  public static final MetricsPage EMPTY = new MetricsPage(Map.of());

  /// Name, labels and value; a time may follow.
  private static final Pattern LINE =
      Pattern.compile(
          "([a-zA-Z_:][\\w:]*)\\s*(?:\\{((?:[^\"}]|\"(?:[^\"\\\\]|\\\\.)*+\")*+)})?\\s*(\\S+).*");

  private static final Pattern LABEL =
      Pattern.compile("([a-zA-Z_]\\w*)\\s*=\\s*\"((?:[^\"\\\\]|\\\\.)*+)\"");

  /// One value of a metric.
  public record Series(Map<String, String> labels, double value) {}

  /// Reads a page. Lines that are not in the format are passed over, as what they would have said
  /// is missed anyway.
  public static MetricsPage parse(String text) {
    Map<String, List<Series>> series = new HashMap<>();
    text.lines()
        .filter(line -> !line.startsWith("#"))
        .map(LINE::matcher)
        .filter(Matcher::matches)
        .forEach(
            line -> {
              try {
                double value = number(line.group(3));
                series
                    .computeIfAbsent(line.group(1), name -> new ArrayList<>())
                    .add(new Series(labels(line.group(2)), value));
              } catch (NumberFormatException notInTheFormat) {
                // Passed over like any other such line.
              }
            });
    return new MetricsPage(series);
  }

  private static Map<String, String> labels(@Nullable String text) {
    Map<String, String> labels = new HashMap<>();
    Matcher label = LABEL.matcher(text == null ? "" : text);
    while (label.find()) {
      labels.put(label.group(1), unescaped(label.group(2)));
    }
    return labels;
  }

  private static String unescaped(String text) {
    return text.indexOf('\\') < 0
        ? text
        : Pattern.compile("\\\\(.)")
            .matcher(text)
            .replaceAll(
                escape ->
                    Matcher.quoteReplacement(escape.group(1).equals("n") ? "\n" : escape.group(1)));
  }

  private static double number(String text) {
    return switch (text) {
      case "+Inf" -> Double.POSITIVE_INFINITY;
      case "-Inf" -> Double.NEGATIVE_INFINITY;
      default -> Double.parseDouble(text);
    };
  }

  /// The value of a metric without labels; null: it is not there.
  public @Nullable Long whole(String name) {
    List<Series> found = series.getOrDefault(name, List.of());
    return found.isEmpty() ? null : Math.round(found.getFirst().value());
  }

  /// Whether the page has the metric.
  public boolean has(String name) {
    return series.containsKey(name);
  }

  /// Returns the sum of all values of a metric; 0 if it is not there.
  public double sum(String name) {
    return series.getOrDefault(name, List.of()).stream().mapToDouble(Series::value).sum();
  }

  /// The values of a metric, added up by one of its labels.
  public Map<String, Double> sums(String name, String label) {
    Map<String, Double> sums = new TreeMap<>();
    for (Series one : series.getOrDefault(name, List.of())) {
      sums.merge(one.labels().getOrDefault(label, ""), one.value(), Double::sum);
    }
    return sums;
  }

  /// The buckets of the histogram `name`, of those series that have all of `labels`.
  public Buckets buckets(String name, Map<String, String> labels) {
    TreeMap<Double, Double> counts = new TreeMap<>();
    for (Series one : series.getOrDefault(name + "_bucket", List.of())) {
      if (one.labels().entrySet().containsAll(labels.entrySet())) {
        try {
          counts.merge(number(one.labels().getOrDefault("le", "")), one.value(), Double::sum);
        } catch (NumberFormatException notInTheFormat) {
          // A bucket without a bound counts nothing that could be shown.
        }
      }
    }
    return new Buckets(counts);
  }
}
