/// Holds the server's version and decides the cluster version.
///
/// Read in this order: [Version], [VersionMonitor] (the leader proposes the lowest version of all
/// members), [DowngradeRoute].
///
/// The monitor checks on the `timers` thread and when a leader's term begins.
@NullMarked
package dev.etcdj.server.cluster.version;

import org.jspecify.annotations.NullMarked;
