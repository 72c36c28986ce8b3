package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.config.flags.QuotaFile.Limit;

/// A limit on the bytes per second that this member's clients write to a prefix: a leaky bucket.
///
/// A write is admitted while the bucket is not full, so a value of any size gets through, and the
/// writes after it wait longer. The bucket holds one second of the rate for writes that create
/// keys, and two for updates, so that a flood of new keys does not stop updates.
final class RateQuota extends Quota {
  private static final double NANOS_PER_SECOND = 1e9;

  /// The time constant of the moving average that is reported.
  private static final double AVERAGE_SECONDS = 5;

  private double levelBytes;
  private double averageBytesPerSecond;
  private long updatedNanos;

  RateQuota(Limit limit, long nowNanos) {
    super(limit);
    this.updatedNanos = nowNanos;
  }

  @Override
  boolean hasRoom(Demand.Charge charge, StoreUsage store, long nowNanos) {
    advance(nowNanos);
    return levelBytes < (charge.creates() ? 1.0 : 2.0) * (double) limit.amount();
  }

  @Override
  void admit(long amount, boolean fitted, long nowNanos) {
    // An observed limit counts the writes that it would refuse, and those would not fill it.
    levelBytes += fitted ? (double) amount : 0;
    averageBytesPerSecond += (double) amount / AVERAGE_SECONDS;
  }

  @Override
  long used(StoreUsage store, long nowNanos) {
    advance(nowNanos);
    return Math.round(averageBytesPerSecond);
  }

  private void advance(long nowNanos) {
    double seconds = (double) (nowNanos - updatedNanos) / NANOS_PER_SECOND;
    updatedNanos = nowNanos;
    levelBytes = Math.max(0, levelBytes - seconds * (double) limit.amount());
    averageBytesPerSecond *= Math.exp(-seconds / AVERAGE_SECONDS);
  }
}
