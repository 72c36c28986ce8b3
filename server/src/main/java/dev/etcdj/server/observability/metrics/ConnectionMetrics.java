package dev.etcdj.server.observability.metrics;

import dev.etcdj.server.transport.http.ConnectionCounts;
import java.util.Locale;

/// Counts the connections of each port and why the member ended some. etcd has no names for these.
/// Any thread.
final class ConnectionMetrics {
  private final Vec<Gauge> open;
  private final Vec<Counter> ended;

  ConnectionMetrics(Registry registry) {
    open =
        registry.gauges(
            "etcdj_connections_open", "The number of connections open on a port.", "port");
    ended =
        registry.counters(
            "etcdj_connections_ended_total",
            "The total number of connections the server refused or ended, by reason.",
            "port",
            "reason");
  }

  /// Counts for one port. Every reason has a series from the start, so that its rate can be
  /// watched.
  ConnectionCounts of(String port) {
    Gauge here = open.with(port);
    for (ConnectionCounts.End why : ConnectionCounts.End.values()) {
      counter(port, why);
    }
    return new ConnectionCounts() {
      @Override
      public void open(int change) {
        here.add(change);
      }

      @Override
      public void ended(End why) {
        counter(port, why).increment();
      }
    };
  }

  private Counter counter(String port, ConnectionCounts.End why) {
    return ended.with(port, why.name().toLowerCase(Locale.ROOT));
  }
}
