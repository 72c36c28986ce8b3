package dev.etcdj.server.statemachine.state;

/// One lease as the log has made it: the same on every member.
public final class LeaseRecord {
  private final long id;
  private final long ttlSeconds;
  // Written by the apply loop, read by whoever renews it.
  private volatile long remainingTtlSeconds;

  LeaseRecord(long id, long ttlSeconds, long remainingTtlSeconds) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingTtlSeconds = remainingTtlSeconds;
  }

  public long id() {
    return id;
  }

  /// Whole seconds, as raised to the minimum (LEASE-13).
  public long ttlSeconds() {
    return ttlSeconds;
  }

  /// What was left of it at the last checkpoint, 0 without one (LEASE-82).
  public long remainingTtlSeconds() {
    return remainingTtlSeconds;
  }

  void checkpoint(long remainingSeconds) {
    remainingTtlSeconds = remainingSeconds;
  }

  /// What a new leader grants it (LEASE-75).
  public long inheritedSeconds() {
    long remaining = remainingTtlSeconds;
    return remaining > 0 ? remaining : ttlSeconds;
  }
}
