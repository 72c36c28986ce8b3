package dev.etcdj.server.cluster.health;

/// A fault of this member's disks that holds up the cluster's writes while the member leads.
///
/// @param reason for the log
/// @param excessNanos for a stall, by how much it exceeds an election timeout; for slow syncs,
///     their limit
public record DiskFault(Kind kind, String reason, long excessNanos) {
  public enum Kind {
    /// The WAL's syncs are above `--leader-fsync-limit`.
    SLOW,
    /// The WAL has waited for its disk for longer than an election timeout.
    WAL_STALLED,
    /// So has the store.
    STORE_STALLED,
    /// The store or the WAL has no room.
    FULL
  }
}
