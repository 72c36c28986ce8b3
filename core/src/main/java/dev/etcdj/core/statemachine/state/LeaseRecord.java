package dev.etcdj.core.statemachine.state;

/// One lease. Its ID and TTLs are replicated; the grant index and the times are local to this
/// member.
public final class LeaseRecord {
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final long id;
  private final long ttlSeconds;
  // Written by the apply loop, read by the thread that renews the lease.
  private volatile long remainingTtlSeconds;
  // Written by the apply loop, read by the thread that receives the previous leader's remaining
  // TTLs.
  private volatile long grantIndex = Long.MAX_VALUE;
  // When this member applied the grant and the last checkpoint. These times are not stored, and
  // only the apply loop uses them.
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

  /// The granted TTL, after it was raised to the minimum TTL (LEASE-13).
  public long ttlSeconds() {
    return ttlSeconds;
  }

  /// The remaining TTL at the last checkpoint; 0 if there is no checkpoint (LEASE-82).
  public long remainingTtlSeconds() {
    return remainingTtlSeconds;
  }

  /// The index of the entry that granted the lease, or a later index. It distinguishes this lease
  /// from an earlier one with the same ID. It is not stored, and may differ between members.
  public long grantIndex() {
    return grantIndex;
  }

  /// Records that the lease was granted at or before `index`. Runs on the apply loop.
  public void setGrantIndex(long index) {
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

  /// Returns the remaining TTL of the last checkpoint, or the full TTL if there is no checkpoint.
  public long remainingOrFullTtlSeconds() {
    long remaining = remainingTtlSeconds;
    return remaining > 0 ? remaining : ttlSeconds;
  }
}
