/// Versions: the server's own ([dev.etcdj.server.cluster.version.Version]) and the cluster's, which
/// the leader decides ([dev.etcdj.server.cluster.version.VersionMonitor]).
@NullMarked
package dev.etcdj.server.cluster.version;

import org.jspecify.annotations.NullMarked;
