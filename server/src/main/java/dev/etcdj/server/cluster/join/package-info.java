/// The peer protocols with which a member that has no data enters a running cluster.
///
/// Read in this order: [ClusterDiscovery] (finds the initial members), [RemoteCluster] (fetches and
/// checks the member list and the versions), [StoreRoute] (serves a copy of the store to a member
/// that replaces its data), `StoreRequests` (the client of that route).
///
/// | thread              | does                                     | may block on |
/// |---------------------|------------------------------------------|--------------|
/// | the starting thread | runs `RemoteCluster` and `StoreRequests` | peers        |
/// | peer event loop     | parses a request in `StoreRoute`         | nothing      |
/// | store-for-peer      | writes a copy of the store and reads it  | the disk     |
@NullMarked
package dev.etcdj.server.cluster.join;

import org.jspecify.annotations.NullMarked;
