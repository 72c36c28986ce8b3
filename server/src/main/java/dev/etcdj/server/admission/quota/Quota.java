package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.config.flags.QuotaFile.Limit;

/// One limit and its state. The lock of [PrefixQuotas] guards the state.
abstract sealed class Quota permits StoredQuota, RateQuota {
  /// A reload may change its amount. Written under the lock; [Demand] reads the resource without.
  volatile Limit limit;

  /// Writes that did not fit, whether they were refused or only observed.
  long exceededTotal;

  Quota(Limit limit) {
    this.limit = limit;
  }

  abstract boolean hasRoom(Demand.Charge charge, StoreUsage store, long nowNanos);

  /// Counts a write that goes on to its proposal.
  ///
  /// @param fitted what [#hasRoom] said; false only if the limit is observed
  abstract void admit(long amount, boolean fitted, long nowNanos);

  /// An admitted write was applied, or its call has ended.
  void release(long amount) {}

  /// How much of the limit is used, in the limit's unit.
  abstract long used(StoreUsage store, long nowNanos);
}
