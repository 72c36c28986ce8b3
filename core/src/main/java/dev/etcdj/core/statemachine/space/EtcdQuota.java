package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Estimates the `--quota-backend-bytes` that an etcd member would need to store this member's data
/// and still accept writes. This server compresses values and etcd does not, so etcd may need a
/// quota that is several times larger. Thread-safe.
public final class EtcdQuota {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdQuota.class);

  /// The bytes that one lease takes in etcd's bbolt file, including an allowance for partly filled
  /// pages.
  private static final int LEASE_BYTES = 48;

  /// An allowance for etcd's small buckets, such as members and users, and for the pages that bbolt
  /// copies during a commit.
  private static final long SPARE_BYTES = 1 << 20;

  private final ReplicatedState state;
  private final long quotaBytes;

  @GuardedBy("this")
  private boolean warned;

  /// @param quotaBytes this member's storage quota; negative if there is no limit
  EtcdQuota(ReplicatedState state, long quotaBytes) {
    this.state = state;
    this.quotaBytes = quotaBytes;
  }

  /// Estimates the lowest quota at which etcd accepts writes if its keys and leases take
  /// `pageBytes` of bbolt pages. The result includes a margin of 10% for estimation error.
  public static long neededBytes(long pageBytes) {
    return pageBytes + pageBytes / 10 + SPARE_BYTES;
  }

  /// Estimates the lowest quota at which an etcd member with this member's current data would
  /// accept writes.
  public long neededBytes() {
    return neededBytes(state.kv().bboltBytes() + (long) state.leases().count() * LEASE_BYTES);
  }

  /// Returns a message for the operator if an etcd member with the same data and the same quota as
  /// this member would refuse writes. Otherwise returns null.
  public @Nullable String shortage() {
    long needed = neededBytes();
    return quotaBytes < 0 || needed <= quotaBytes
        ? null
        : ("etcd does not compress values and needs --quota-backend-bytes=%d or more for this"
                + " data, but this member's quota is %d")
            .formatted(needed, quotaBytes);
  }

  /// Logs a warning if an etcd member would need more than this member's quota to store the same
  /// data. The operator should know, because an etcd member may be in the cluster or join it at any
  /// time. The warning is repeated only after the estimate has fallen below 80% of the quota.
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
