/// Puts keys of a running cluster back to an earlier state, with ordinary writes.
///
/// Read in this order: [KeyHistories] takes the versions of a source and chooses one for each key.
/// [UndoPlanner] compares it with the [LiveCluster], and writes each [KeyChange] to a [PlanFile].
/// [PlanWriter] applies that file, and records its [PlanProgress] and [PlanWrites].
/// [RevisionTimes] and [RecentChanges] help to find the revision.
///
/// Everything runs on the caller's thread and blocks. Memory does not grow with the number of keys.
///
/// Invariants: only the changes in the plan file are written, and each only while its key has the
/// revision that the planner saw.
@NullMarked
package dev.etcdj.etcdutl.undo;

import org.jspecify.annotations.NullMarked;
