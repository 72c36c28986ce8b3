package dev.etcdj.server.admission;

/// Whether this member can serve its clients. Any thread may ask.
public interface ServingState {
  /// Which calls the member refuses, so that their clients try another member.
  Shedding shedding();

  /// Whether the member applies no entries at the moment.
  boolean isBlocked();

  /// Checks the member's faults now, without waiting for the next periodic check.
  void refresh();
}
