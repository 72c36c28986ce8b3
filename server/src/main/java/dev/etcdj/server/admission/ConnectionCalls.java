package dev.etcdj.server.admission;

import dev.etcdj.proto.check.OwnedBy;

/// Counts the open calls of one connection.
@OwnedBy("event-loop")
public final class ConnectionCalls {
  private static final int LIGHT_CLIENT_CALLS = 8;

  /// A busy connection counts as light again after this many calls within the limit. Otherwise the
  /// first calls of each burst of a flood would count as those of a light client.
  private static final int CALM_CALLS = 2 * LIGHT_CLIENT_CALLS;

  private int open;
  private int callsUntilLight;
  private int callsUntilKnown = CALM_CALLS;

  /// For a client whose other calls cannot be counted. It is never a light client.
  public static ConnectionCalls ofUnknownLoad() {
    ConnectionCalls calls = new ConnectionCalls();
    calls.open = LIGHT_CLIENT_CALLS + 1;
    return calls;
  }

  void begin() {
    open++;
    callsUntilKnown = Math.max(0, callsUntilKnown - 1);
    callsUntilLight = open > LIGHT_CLIENT_CALLS ? CALM_CALLS : Math.max(0, callsUntilLight - 1);
  }

  /// Whether the connection has made too few calls to show that it is not part of a flood.
  boolean isNew() {
    return callsUntilKnown > 0;
  }

  /// A call found no slot. It is never open, so only this shows that the connection sends more.
  void refused() {
    callsUntilLight = CALM_CALLS;
  }

  void end() {
    open--;
  }

  /// A connection that keeps to 8 open calls is refused last, because it did not cause the
  /// overload.
  boolean isLightClient() {
    return open <= LIGHT_CLIENT_CALLS && callsUntilLight == 0;
  }
}
