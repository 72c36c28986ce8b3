package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.config.flags.QuotaFile.Limit;
import dev.etcdj.server.config.flags.QuotaFile.Resource;

/// A limit on the keys or the live bytes of a prefix.
///
/// Updates of existing keys may exceed it by a margin, because Kubernetes marks an object as
/// deleted, which makes it larger, before it deletes it.
final class StoredQuota extends Quota {
  private static final int MARGIN_DIVISOR = 10;
  private static final long MIN_MARGIN_BYTES = 4 << 10;

  /// What admitted writes will add that the store may not show yet.
  private long reserved;

  /// The least use that a check has seen. A limit is often set when its prefix is far above it
  /// already, and the margin then begins here, so that the prefix can still be cleaned up.
  private long leastUsed = Long.MAX_VALUE;

  /// The limit for which `leastUsed` was seen.
  private long leastUsedLimit = -1;

  StoredQuota(Limit limit) {
    super(limit);
  }

  @Override
  boolean hasRoom(Demand.Charge charge, StoreUsage store, long nowNanos) {
    long amount = limit.amount();
    long used = used(store, nowNanos);
    leastUsed = amount == leastUsedLimit ? Math.min(leastUsed, used) : used;
    leastUsedLimit = amount;
    long wanted = used + reserved + charge.amount();
    if (charge.creates()) {
      return wanted <= amount;
    }
    long base = Math.max(amount, leastUsed);
    return wanted - base <= Math.max(base / MARGIN_DIVISOR, MIN_MARGIN_BYTES);
  }

  @Override
  void admit(long amount, boolean fitted, long nowNanos) {
    reserved += amount;
  }

  @Override
  void release(long amount) {
    reserved -= amount;
  }

  @Override
  long used(StoreUsage store, long nowNanos) {
    StoreUsage.Prefix stored = store.of(limit.prefix());
    return limit.resource() == Resource.KEYS ? stored.keys() : stored.liveBytes();
  }
}
