package dev.etcdj.client.transport;

import java.time.Duration;

/// HTTP/2 pings, which detect dead connections.
///
/// @param interval the time between pings; gRPC raises it to at least 10 s, because servers
///     disconnect clients that ping too often. Zero turns pings off
/// @param timeout how long a ping may stay unanswered; zero means gRPC's default of 20 s
public record Pings(Duration interval, Duration timeout) {
  /// The settings that etcdctl uses.
  public static final Pings DEFAULT = new Pings(Duration.ofSeconds(2), Duration.ofSeconds(6));
}
