package dev.etcdj.server.admission;

/// Which calls a member sends to the other members.
public enum Shedding {
  /// The member can serve, or no other voter is better off.
  NONE,
  /// A stall may still pass: calls that would wait for it, if their client retries by itself.
  RETRIED_CALLS,
  /// A stall does not pass: all calls that would wait for it, and watches.
  WAITING_CALLS,
  /// The member lacks space: all calls of clients but keepalives.
  ALL_CALLS;

  /// Whether probes fail, and connections get GOAWAY.
  public boolean shedsClients() {
    return this == WAITING_CALLS || this == ALL_CALLS;
  }
}
