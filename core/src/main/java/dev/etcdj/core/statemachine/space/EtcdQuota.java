package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The quota that etcd would need for this member's data. The quota counts compressed bytes here,
/// so etcd may need several times as much. Any thread.
public final class EtcdQuota {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdQuota.class);

  /// A lease's row, with the unused part of its page.
  private static final int LEASE_BYTES = 48;

  /// For the small buckets, and the pages that a commit copies.
  private static final long SPARE_BYTES = 1 << 20;

  private final ReplicatedState state;
  private final long quotaBytes;

  @GuardedBy("this")
  private boolean warned;

  /// @param quotaBytes this member's; negative for none
  EtcdQuota(ReplicatedState state, long quotaBytes) {
    this.state = state;
    this.quotaBytes = quotaBytes;
  }

  /// The lowest quota with which etcd takes writes on rows that fill `pageBytes`. It leaves a tenth
  /// for the estimate's error.
  public static long neededBytes(long pageBytes) {
    return pageBytes + pageBytes / 10 + SPARE_BYTES;
  }

  /// The same for the data that this member has now.
  public long neededBytes() {
    return neededBytes(state.kv().bboltBytes() + (long) state.leases().count() * LEASE_BYTES);
  }

  /// Why etcd would take no writes with this member's flags, or null if it would.
  public @Nullable String shortage() {
    long needed = neededBytes();
    return quotaBytes < 0 || needed <= quotaBytes
        ? null
        : ("etcd does not compress values and needs --quota-backend-bytes=%d or more for this"
                + " data, but this member's quota is %d")
            .formatted(needed, quotaBytes);
  }

  /// Warns when the data outgrows what etcd could take, because an etcd member may be in the
  /// cluster or join it at any time. It warns again only after the data has shrunk by a fifth.
  synchronized void look() {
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
