package dev.etcdj.server.transport.http;

import dev.etcdj.server.transport.call.RequestBudget;
import org.jspecify.annotations.Nullable;

/// What the connections of one port have in common.
///
/// @param idleNanos a connection that owes bytes this long is closed; 0 for never
/// @param memory counts large heads; null for a port that allows few connections
public record HttpServerOptions(Router router, long idleNanos, @Nullable RequestBudget memory) {
  /// For a port that allows few connections.
  public HttpServerOptions(Router router, long idleNanos) {
    this(router, idleNanos, null);
  }
}
