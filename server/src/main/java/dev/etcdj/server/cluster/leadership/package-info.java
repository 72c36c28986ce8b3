/// Transfers leadership away from a faulty disk, and to the member that the operator prefers.
///
/// Read in this order: [SlowSyncs] and [DiskWatch] (find the faults of this member's disks),
/// [DiskHandOver] (looks for a voter with better disks), [LeaderPriority] (looks for a voter with a
/// higher priority). The argument of both queries is an index that the voter must have applied.
///
/// The checks start on `timers`, and responses arrive on the peers' event loop. Each class guards
/// its state with its own monitor. `DiskHandOver` takes its monitor before that of `DiskWatch`.
@NullMarked
package dev.etcdj.server.cluster.leadership;

import org.jspecify.annotations.NullMarked;
