package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;

/// A limit on the bytes per second that this member's clients write to a prefix: a leaky bucket.
///
/// A write is admitted while the bucket is not full, so a value of any size gets through. The
/// bucket holds one second of the rate for writes that create keys, and two for updates, so that a
/// flood of new keys does not stop updates.
///
/// A write adds at most one second of the rate to the bucket. The rest of a larger write is debt,
/// which stops only other large writes, and is paid from the rate that the bucket leaves unused.
/// Invariant: the debt is less than one request and one second of the rate.
final class RateQuota extends Quota {
  private static final double NANOS_PER_SECOND = 1e9;

  /// The time constant of the moving average that is reported.
  private static final double AVERAGE_SECONDS = 5;

  /// How often in a period an object that is being deleted may be updated beyond the rate.
  private static final int MARKED_UPDATES = 16;

  private static final long MARKED_PERIOD_NANOS = 60_000_000_000L;

  private double levelBytes;
  private double debtBytes;
  private double averageBytesPerSecond;
  private long updatedNanos;
  private KeyAllowance markedUpdates;
  private long renewedNanos;

  RateQuota(Limit limit, KeyAllowance.Ledger ledger, long nowNanos) {
    super(limit);
    this.updatedNanos = nowNanos;
    this.markedUpdates = new KeyAllowance(ledger, MARKED_UPDATES);
    this.renewedNanos = nowNanos;
  }

  @Override
  Fit fit(Demand.Charge charge, StoreUsage store, long nowNanos) {
    advance(nowNanos);
    double ahead = levelBytes + (excess(charge.amount()) > 0 ? debtBytes : 0);
    if (ahead < (charge.creates() ? 1.0 : 2.0) * (double) limit.amount()) {
      return Fit.WITHIN;
    }
    return charge.kind() == Demand.Kind.MARKED_UPDATE
            && markedUpdates.covers(charge.keyHash(), 1, store.of(limit.prefix()).keys())
        ? Fit.ALLOWANCE
        : Fit.EXCEEDS;
  }

  @Override
  void admit(Demand.Charge charge, Fit fit) {
    switch (fit) {
      case WITHIN -> replace(0, charge.amount());
      case ALLOWANCE -> markedUpdates.charge(charge.keyHash(), 1);
      // An observed limit counts the writes that it would refuse, and those would not fill it.
      case EXCEEDS -> {}
    }
  }

  @Override
  void release(Demand.Charge charge, Fit fit, long executed, long nowNanos) {
    advance(nowNanos);
    averageBytesPerSecond += (double) executed / AVERAGE_SECONDS;
    if (fit == Fit.WITHIN) {
      replace(charge.amount(), executed);
    } else if (fit == Fit.ALLOWANCE && executed == 0) {
      markedUpdates.charge(charge.keyHash(), -1);
    }
  }

  /// Changes what one write is charged.
  private void replace(long oldBytes, long newBytes) {
    long debt = excess(newBytes) - excess(oldBytes);
    debtBytes = Math.max(0, debtBytes + (double) debt);
    levelBytes = Math.max(0, levelBytes + (double) (newBytes - oldBytes - debt));
  }

  private long excess(long bytes) {
    return Math.max(0, bytes - limit.amount());
  }

  /// A prefix that pays off debt uses its whole rate.
  @Override
  long used(StoreUsage store, long nowNanos) {
    advance(nowNanos);
    return Math.max(Math.round(averageBytesPerSecond), debtBytes > 0 ? limit.amount() : 0);
  }

  @Override
  long debtBytes(long nowNanos) {
    advance(nowNanos);
    return Math.round(debtBytes);
  }

  private void advance(long nowNanos) {
    double seconds = (double) (nowNanos - updatedNanos) / NANOS_PER_SECOND;
    updatedNanos = nowNanos;
    double drained = seconds * (double) limit.amount();
    debtBytes = Math.max(0, debtBytes - Math.max(0, drained - levelBytes));
    levelBytes = Math.max(0, levelBytes - drained);
    averageBytesPerSecond *= Math.exp(-seconds / AVERAGE_SECONDS);
    if (nowNanos - renewedNanos >= MARKED_PERIOD_NANOS) {
      renewedNanos = nowNanos;
      markedUpdates = markedUpdates.renewed();
    }
  }
}
