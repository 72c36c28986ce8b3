/// Finds the members of a new cluster when `--initial-cluster` does not list them.
///
/// Read in this order: [SrvDiscovery] (DNS SRV records), [RegistryDiscovery] (a registry in another
/// etcd).
///
/// The code runs on the starting thread and blocks on the network.
@NullMarked
package dev.etcdj.server.membership.discovery;

import org.jspecify.annotations.NullMarked;
