package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Estimates the quota that etcd would need for this member's data. This server counts compressed
/// bytes against the quota, so etcd may need several times as much. Thread-safe.
public final class EtcdQuota {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdQuota.class);

  /// The size of a lease's row in bbolt, including its share of the unused space in a page.
  private static final int LEASE_BYTES = 48;

  /// An allowance for the small buckets, and for the pages that a commit copies.
  private static final long SPARE_BYTES = 1 << 20;

  private final ReplicatedState state;
  private final long quotaBytes;

  @GuardedBy("this")
  private boolean warned;

  /// @param quotaBytes this member's quota; negative if there is no limit
  EtcdQuota(ReplicatedState state, long quotaBytes) {
    this.state = state;
    this.quotaBytes = quotaBytes;
  }

  /// Returns the lowest quota at which etcd accepts writes when its rows fill `pageBytes`. It adds
  /// 10% for estimation error.
  public static long neededBytes(long pageBytes) {
    return pageBytes + pageBytes / 10 + SPARE_BYTES;
  }

  /// Returns the lowest quota at which etcd accepts writes with this member's current data.
  public long neededBytes() {
    return neededBytes(state.kv().bboltBytes() + (long) state.leases().count() * LEASE_BYTES);
  }

  /// Returns a message if etcd would refuse writes with this member's data and quota, or else null.
  public @Nullable String shortage() {
    long needed = neededBytes();
    return quotaBytes < 0 || needed <= quotaBytes
        ? null
        : ("etcd does not compress values and needs --quota-backend-bytes=%d or more for this"
                + " data, but this member's quota is %d")
            .formatted(needed, quotaBytes);
  }

  /// Logs a warning when the data would exceed the quota in etcd, because an etcd member may be in
  /// the cluster or join it at any time. It warns again only after the estimate has fallen below
  /// 80% of the quota.
  synchronized void poll() {
    String shortage = warned ? null : shortage();
    if (shortage != null) {
      warned = true;
      LOG.atWarn()
          .addKeyValue("reason", shortage)
          .log("an etcd member with the same quota would raise NOSPACE");
    } else if (warned && neededBytes() < quotaBytes / 5 * 4) {
      warned = false;
    }
  }
}
