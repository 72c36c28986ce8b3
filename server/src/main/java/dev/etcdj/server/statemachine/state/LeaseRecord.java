package dev.etcdj.server.statemachine.state;

/// One lease as the log has made it: the same on every member.
public final class LeaseRecord {
  private final long id;
  private final long ttlSeconds;
  // Written by the apply loop, read by whoever renews it.
  private volatile long remainingTtlSeconds;
  // Written by the apply loop, read by whoever receives the previous leader's remaining times.
  private volatile long grantIndex = Long.MAX_VALUE;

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

  /// The index of the entry that granted the lease, or a later one. It tells a lease from an
  /// earlier one with the same ID. It is not stored, and may differ between members.
  public long grantIndex() {
    return grantIndex;
  }

  /// Records that the lease was granted at `index` or before. Apply loop only.
  public void grantedBy(long index) {
    grantIndex = index;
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
