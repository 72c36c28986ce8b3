/// Runs the tasks that a live member or the leader starts by itself.
///
/// Each package holds one task: `reconfig` (membership changes), `join` (entering a cluster),
/// `version` (the cluster version), `corruption` (comparing stores), `leadership` (transfers for
/// disks and priorities), `capacity` (index shares and watch backlogs), `health` (which members can
/// serve) and `compactor` (automatic compaction). They run on the thread `timers`, and reach the
/// other members through the room `consensus`. Leases are in `core`.
///
/// An automatic reaction helps when one member has a condition. It must do no harm when all members
/// have it, or when it comes and goes. Each class has its own constants.
///
/// | class | reacts to | if all members have it | if it comes and goes |
/// |---|---|---|---|
/// | `DiskHandOver` | a faulty disk | the leader stays | a voter's past waits count against it |
/// | `MemberHealth` | a fault that stops calls | no member sheds | shedding ends with the fault |
/// | `LeaderPriority` | a higher priority | equal priorities move nothing | the pause doubles |
/// | `AutoRefetch` | a CORRUPT alarm | it needs a healthy majority | once in ten minutes |
/// | `AutoDefragmentation` | a half-free file | all keep serving | once in ten minutes |
/// | `LeaderLoss` | a closed leader's port | no majority, no leader | false alarms turn it off |
/// | `LoopWatchdog` | a stuck event loop | none exits | `/livez` passes when the loop runs |
@NullMarked
package dev.etcdj.server.cluster;

import org.jspecify.annotations.NullMarked;
