/// The peer protocols with which a member that has no data enters a running cluster.
///
/// Read in this order: [ClusterDiscovery] (finds the initial members), [RemoteCluster] (fetches and
/// checks the member list and the versions), `StoreMessages` (how a member that replaces its data
/// gets a copy of a store), [StoreRoute] and `StoreSender` (the running member's side),
/// `StoreRequests` and `StoreReceiver` (the other side).
///
/// | thread              | does                                     | may block on |
/// |---------------------|------------------------------------------|--------------|
/// | the starting thread | runs `RemoteCluster` and `StoreRequests` | peers        |
/// | peer event loop     | parses a request in `StoreRoute`         | nothing      |
/// | store-for-peer      | writes a copy of the store and sends it  | disk, peers  |
@NullMarked
package dev.etcdj.server.cluster.join;

import org.jspecify.annotations.NullMarked;
