package dev.etcdj.server.observability.history;

import dev.etcdj.proto.etcdjpb.HistoryLatency;
import dev.etcdj.server.observability.metrics.Distribution;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Turns the totals of counters and histograms into their increase since the last call. It keeps
/// every key, so the keys must be of a fixed set. Not thread-safe.
final class Increases {
  private final Map<Object, Long> totals = new HashMap<>();
  private final Map<Object, Distribution> distributions = new HashMap<>();

  long of(Object key, long total) {
    return total - Objects.requireNonNullElse(totals.put(key, total), 0L);
  }

  HistoryLatency of(Object key, Distribution nanos) {
    Distribution added =
        nanos.since(Objects.requireNonNullElse(distributions.put(key, nanos), Distribution.EMPTY));
    return HistoryLatency.newBuilder()
        .setCount(added.count())
        .setSumMicros(added.sum() / 1_000)
        .setP50Micros(added.quantile(0.5) / 1_000)
        .setP99Micros(added.quantile(0.99) / 1_000)
        .setMaxMicros(added.maxAtLeast() / 1_000)
        .build();
  }
}
