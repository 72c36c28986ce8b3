package dev.etcdj.server.observability.slowlog;

/// Permits a burst of events, and then a steady rate. Not thread-safe.
final class TokenBucket {
  private final long nanosPerToken;
  private final long burstNanos;

  /// The time at which the bucket was or will be empty.
  private long emptyAtNanos;

  TokenBucket(int burst, int perSecond, long nowNanos) {
    this.nanosPerToken = 1_000_000_000L / perSecond;
    this.burstNanos = burst * nanosPerToken;
    this.emptyAtNanos = nowNanos - burstNanos;
  }

  boolean tryTake(long nowNanos) {
    long savedNanos = Math.min(nowNanos - emptyAtNanos, burstNanos);
    if (savedNanos < nanosPerToken) {
      return false;
    }
    emptyAtNanos = nowNanos - savedNanos + nanosPerToken;
    return true;
  }
}
