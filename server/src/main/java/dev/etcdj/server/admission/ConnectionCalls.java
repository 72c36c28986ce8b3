package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// Counts the open calls of one connection.
@OwnedBy("event-loop")
public final class ConnectionCalls {
  private static final int LIGHT_CLIENT_CALLS = 8;

  private int open;

  void begin() {
    open++;
  }

  void end() {
    open--;
  }

  /// A connection with at most 8 open calls is refused last, because it did not cause the overload.
  boolean isLightClient() {
    return open <= LIGHT_CLIENT_CALLS;
  }
}
