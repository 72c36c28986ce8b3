/// Runs members inside another Java program. This package is public API. The `etcd-j` process and
/// the JUnit extension start their members through it too.
///
/// Read in this order: [EtcdServer], [EtcdServerBuilder] (chooses ports and storage for you),
/// [EtcdCluster], [MovableClock], `ClusterHome` (keeps the ports and data of stopped members).
///
/// Starting and closing a member block the calling thread. Each member runs its own threads.
@NullMarked
package dev.etcdj.server.embed;

import org.jspecify.annotations.NullMarked;
