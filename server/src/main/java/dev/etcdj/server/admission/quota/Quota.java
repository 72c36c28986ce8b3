package dev.etcdj.server.admission.quota;

import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;

/// One limit and its state. The lock of [PrefixQuotas] guards the state.
abstract sealed class Quota permits StoredQuota, RateQuota {
  /// A reload may change its amount. Written under the lock; [Demand] reads the resource without.
  volatile Limit limit;

  /// Writes that did not fit, whether they were refused or only observed.
  long exceededTotal;

  Quota(Limit limit) {
    this.limit = limit;
  }

  /// How a write relates to the limit.
  enum Fit {
    WITHIN,
    /// It passes on its key's [KeyAllowance].
    ALLOWANCE,
    EXCEEDS
  }

  abstract Fit fit(Demand.Charge charge, StoreUsage store, long nowNanos);

  /// Counts a write that goes on to its proposal.
  ///
  /// @param fit [Fit#EXCEEDS] only if the limit is observed
  abstract void admit(Demand.Charge charge, Fit fit);

  /// An admitted write was applied, or its call has ended.
  ///
  /// @param executed the part of the charge that was or may have been written
  abstract void release(Demand.Charge charge, Fit fit, long executed, long nowNanos);

  /// What large writes have taken ahead of a rate.
  long debtBytes(long nowNanos) {
    return 0;
  }

  /// How much of the limit is used, in the limit's unit.
  abstract long used(StoreUsage store, long nowNanos);
}
