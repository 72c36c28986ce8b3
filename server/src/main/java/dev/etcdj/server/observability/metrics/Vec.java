package dev.etcdj.server.observability.metrics;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/// Metrics of one name told apart by labels; one that was never asked for has no line.
public final class Vec<M> {
  /// At this many series of one name further ones are counted together under empty labels.
  static final int MAX_SERIES = 512;

  private final Registry.Family family;
  private final Function<Tags, M> factory;
  private final Map<List<String>, M> series = new ConcurrentHashMap<>();

  Vec(Registry.Family family, Function<Tags, M> factory) {
    this.family = family;
    this.factory = factory;
  }

  /// The metric with these label values, in the order of the label names. Keep it where it is
  /// used often. Bounded, for some labels carry what a client or a peer says.
  public M with(String... values) {
    List<String> key = List.of(values);
    M known = series.get(key);
    if (known != null) {
      return known;
    }
    return withKnown(series.size() < MAX_SERIES ? key : Collections.nCopies(values.length, ""));
  }

  /// The same for label values of which the program knows all: each has its own line, however many
  /// there are.
  M withKnown(List<String> values) {
    return series.computeIfAbsent(values, key -> factory.apply(tags(key)));
  }

  /// Has `text` print this counter as 0 until it is asked for.
  void addZero(List<String> values, PrometheusText text) {
    text.addZero(family, tags(values));
  }

  private Tags tags(List<String> values) {
    List<String> labelNames = family.labelNames();
    Tag[] tags = new Tag[labelNames.size()];
    for (int i = 0; i < tags.length; i++) {
      tags[i] = Tag.of(labelNames.get(i), values.get(i));
    }
    return Tags.of(tags);
  }

  /// Forgets the series with other label values than `kept`, and passes each to `removed`.
  void retain(Set<List<String>> kept, Consumer<M> removed) {
    series.forEach(
        (values, one) -> {
          if (!kept.contains(values)) {
            series.remove(values);
            removed.accept(one);
          }
        });
  }

  void each(BiConsumer<List<String>, M> action) {
    series.forEach(action);
  }
}
