package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;
import dev.etcdj.server.admission.quota.QuotaFile.Resource;

/// A limit on the keys or the live bytes of a prefix.
///
/// Updates of existing keys may exceed it by a margin that they share. Beyond that each key has
/// allowances of its own, because Kubernetes marks an object as deleted, which makes it larger,
/// before it deletes it. They are renewed when the prefix is within its limit again.
final class StoredQuota extends Quota {
  private static final int MARGIN_DIVISOR = 10;
  private static final long MIN_MARGIN_BYTES = 4 << 10;

  /// Enough for a mark and a finalizer that cannot be recognised, as in an encrypted object.
  private static final long UPDATE_ALLOWANCE_BYTES = 256;

  /// Also enough for the conditions that controllers add to a terminating pod or namespace.
  private static final long MARKED_ALLOWANCE_BYTES = 8 << 10;

  private KeyAllowance updates;
  private KeyAllowance markedUpdates;

  /// What admitted writes will add that the store may not show yet.
  private long reserved;

  /// The least use that a check has seen. A limit is often set when its prefix is far above it
  /// already, and the margin then begins here, so that the prefix can still be cleaned up.
  private long leastUsed = Long.MAX_VALUE;

  /// The limit for which `leastUsed` was seen.
  private long leastUsedLimit = -1;

  StoredQuota(Limit limit, KeyAllowance.Ledger ledger) {
    super(limit);
    updates = new KeyAllowance(ledger, UPDATE_ALLOWANCE_BYTES);
    markedUpdates = new KeyAllowance(ledger, MARKED_ALLOWANCE_BYTES);
  }

  @Override
  Fit fit(Demand.Charge charge, StoreUsage store, long nowNanos) {
    long amount = limit.amount();
    long used = used(store, nowNanos);
    leastUsed = amount == leastUsedLimit ? Math.min(leastUsed, used) : used;
    leastUsedLimit = amount;
    if (used <= amount) {
      updates = updates.renewed();
      markedUpdates = markedUpdates.renewed();
    }
    long wanted = used + reserved + charge.amount();
    if (charge.creates()) {
      return wanted <= amount ? Fit.WITHIN : Fit.EXCEEDS;
    }
    long base = Math.max(amount, leastUsed);
    if (wanted - base <= Math.max(base / MARGIN_DIVISOR, MIN_MARGIN_BYTES)) {
      return Fit.WITHIN;
    }
    long keys = store.of(limit.prefix()).keys();
    return charge.kind() != Demand.Kind.SEVERAL_UPDATES
            && allowance(charge).covers(charge.keyHash(), charge.amount(), keys)
        ? Fit.ALLOWANCE
        : Fit.EXCEEDS;
  }

  private KeyAllowance allowance(Demand.Charge charge) {
    return charge.kind() == Demand.Kind.MARKED_UPDATE ? markedUpdates : updates;
  }

  @Override
  void admit(Demand.Charge charge, Fit fit) {
    reserved += charge.amount();
    if (fit == Fit.ALLOWANCE) {
      allowance(charge).charge(charge.keyHash(), charge.amount());
    }
  }

  @Override
  void release(Demand.Charge charge, Fit fit, long executed, long nowNanos) {
    reserved -= charge.amount();
    if (fit == Fit.ALLOWANCE) {
      allowance(charge).charge(charge.keyHash(), executed - charge.amount());
    }
  }

  @Override
  long used(StoreUsage store, long nowNanos) {
    StoreUsage.Prefix stored = store.of(limit.prefix());
    return limit.resource() == Resource.KEYS ? stored.keys() : stored.liveBytes();
  }
}
