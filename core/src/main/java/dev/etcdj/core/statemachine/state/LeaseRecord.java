package dev.etcdj.core.statemachine.state;

/// One lease. Its ID, TTL and remaining TTL are replicated. The log index of the grant and the
/// timestamps of the grant and the last checkpoint are local to this member.
public final class LeaseRecord {
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final long id;
  private final long ttlSeconds;
  // Written by the apply loop, read by the thread that renews the lease.
  private volatile long remainingTtlSeconds;
  // Written by the apply loop. Read by the thread that receives the remaining lease TTLs from the
  // previous leader after a leader change.
  private volatile long grantIndex = Long.MAX_VALUE;
  // The monotonic timestamps at which this member applied the grant and the last checkpoint. They
  // are kept only in memory, and only the apply loop uses them.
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

  /// The granted TTL. If the client requested less than the minimum TTL, this is the minimum
  /// (LEASE-13).
  public long ttlSeconds() {
    return ttlSeconds;
  }

  /// The remaining TTL at the last checkpoint; 0 if there is no checkpoint (LEASE-82).
  public long remainingTtlSeconds() {
    return remainingTtlSeconds;
  }

  /// The log index of the entry that granted the lease, or a later log index if the lease was
  /// loaded from the store. The value distinguishes this lease from an earlier lease with the same
  /// ID. It is kept only in memory, and may differ between members.
  public long grantIndex() {
    return grantIndex;
  }

  /// Records that the lease was granted at or before the log index `index`. Runs on the apply loop.
  public void setGrantIndex(long index) {
    grantIndex = index;
  }

  /// Records the time at which this member applied the grant, as read from the monotonic clock.
  public void grantedAt(long nanos) {
    grantNanos = nanos;
  }

  /// Records the time at which this member applied a checkpoint, as read from the monotonic clock.
  public void checkpointedAt(long nanos) {
    checkpointNanos = nanos;
  }

  /// Returns the time since this member applied the grant, or [Long#MAX_VALUE] if that time is
  /// unknown because the lease was loaded from the store.
  public long nanosSinceGrant(long now) {
    return grantNanos == UNKNOWN ? Long.MAX_VALUE : now - grantNanos;
  }

  /// Returns the time since this member last applied a checkpoint of this lease, or
  /// [Long#MAX_VALUE] if it has applied none since the lease was granted or loaded from the store.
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
