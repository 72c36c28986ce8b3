/// Simulates members with a continuous backup, with or without `--auto-join`, as the pods of a
/// StatefulSet. They are the product's classes, on one thread and on disks in memory.
///
/// Read in this order: `DisasterScenario`, `SitesScenario`, `AdviceScenario` and `ScalingScenario`
/// (what happens), `Operator` and `Procedures`, `Pod` and `PodProcess` (a member), `Share` (an
/// object store), `ClusterChecks`, `BackupChecks` and `FenceChecks`.
///
/// The backup's code blocks. A call that takes time therefore runs the rest of the world on top of
/// its own stack, in `PodProcess.runUntil`, and returns when the calls above it have returned.
@NullUnmarked
package dev.etcdj.simulation.disaster;

import org.jspecify.annotations.NullUnmarked;
