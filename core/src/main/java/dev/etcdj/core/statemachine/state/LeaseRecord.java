package dev.etcdj.core.statemachine.state;

/// One lease as the log has made it: the same on every member.
public final class LeaseRecord {
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final long id;
  private final long ttlSeconds;
  // Written by the apply loop, read by whoever renews it.
  private volatile long remainingTtlSeconds;
  // Written by the apply loop, read by whoever receives the previous leader's remaining times.
  private volatile long grantIndex = Long.MAX_VALUE;
  // When this member applied the grant and the last checkpoint. Not stored; apply loop only.
  private long grantNanos = UNKNOWN;
  private long checkpointNanos = UNKNOWN;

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

  /// Records when this member applied the grant, by its monotonic clock.
  public void grantedAt(long nanos) {
    grantNanos = nanos;
  }

  /// Records when this member applied a checkpoint, by its monotonic clock.
  public void checkpointedAt(long nanos) {
    checkpointNanos = nanos;
  }

  /// Returns [Long#MAX_VALUE] if the lease was loaded from the store.
  public long nanosSinceGrant(long now) {
    return grantNanos == UNKNOWN ? Long.MAX_VALUE : now - grantNanos;
  }

  /// Returns [Long#MAX_VALUE] if no checkpoint was applied since the store was loaded.
  public long nanosSinceCheckpoint(long now) {
    return checkpointNanos == UNKNOWN ? Long.MAX_VALUE : now - checkpointNanos;
  }

  void checkpoint(long remainingSeconds) {
    remainingTtlSeconds = remainingSeconds;
  }

  /// The checkpointed remaining TTL, or else the full TTL.
  public long inheritedSeconds() {
    long remaining = remainingTtlSeconds;
    return remaining > 0 ? remaining : ttlSeconds;
  }
}
