/// Decides the cluster version.
///
/// Read in this order: [VersionMonitor] (the leader proposes the lowest version of all members),
/// [DowngradeRoute].
///
/// The monitor checks on the `timers` thread and when a leader's term begins.
@NullMarked
package dev.etcdj.server.cluster.version;

import org.jspecify.annotations.NullMarked;
