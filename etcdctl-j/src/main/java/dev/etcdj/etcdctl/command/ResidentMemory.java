package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.inspect.MetricsClient;
import java.io.IOException;
import java.time.Duration;

/// The memory of a member's process, from the metrics that it serves beside the API.
final class ResidentMemory {
  private static final String METRIC = "process_resident_memory_bytes";

  private final String url;
  private final Console console;
  private final MetricsClient metrics;

  /// Of the first endpoint.
  ResidentMemory(Session session) {
    String endpoint = session.endpoints().getFirst();
    boolean complete = endpoint.startsWith("http://") || endpoint.startsWith("https://");
    this.url = (complete ? endpoint : "http://" + endpoint) + "/metrics";
    this.console = session.console();
    this.metrics = new MetricsClient(session.tls());
  }

  /// @param when for the error text: before or after the puts
  /// @throws Failure when it cannot be read
  double bytes(String when) {
    try {
      for (String line : metrics.text(url, Duration.ZERO).split("\n", -1)) {
        if (line.startsWith(METRIC)) {
          return Double.parseDouble(line.substring(METRIC.length()).strip());
        }
      }
      console.line("could not find: " + METRIC);
    } catch (IOException | NumberFormatException e) {
      console.line("fetch error: " + e.getMessage());
    }
    console.line("FAIL: Could not read " + METRIC + " " + when + " the put operations.");
    throw new Failure(Failure.ERROR, "");
  }
}
