package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// Counts the open calls of one connection.
@OwnedBy("event-loop")
public final class ConnectionCalls {
  private static final int LIGHT_CLIENT_CALLS = 8;

  private int open;

  /// For a client whose other calls cannot be counted. It is never a light client.
  public static ConnectionCalls ofUnknownLoad() {
    ConnectionCalls calls = new ConnectionCalls();
    calls.open = LIGHT_CLIENT_CALLS + 1;
    return calls;
  }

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
