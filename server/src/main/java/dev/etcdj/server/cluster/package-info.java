/// Runs the tasks that a live member or the leader starts by itself.
///
/// Each package holds one task: `lease` (expiry and renewal), `reconfig` (membership changes),
/// `join` (entering a cluster), `version` (the cluster version), `corruption` (comparing stores),
/// `leadership` (transfers for disks and priorities), `capacity` (index shares and watch backlogs),
/// `health` (which members can serve) and `compactor` (automatic compaction). They run on the
/// thread `timers`, and reach the other members through the room `consensus`.
@NullMarked
package dev.etcdj.server.cluster;

import org.jspecify.annotations.NullMarked;
