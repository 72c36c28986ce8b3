/// Connections and calls: balancing, retry rules, logins, deadlines. The module does not export
/// this package. Only the client's other packages and the two tools use it.
///
/// Read in this order: `Transport` (connections), `Calls` (one call), `RetriableCall` (its
/// attempts), `Retry` (which failures allow another), `PasswordLogin` (tokens), `EndpointResolver`
/// (DNS).
///
/// A call waits for a connection until its deadline. Calls are distributed round-robin over the
/// connected endpoints. `MemberBalancer` skips those that have just failed, so a retry goes to
/// another member. `MemberConnection` connects again if its member stays without a leader.
/// `ClusterChoice` keeps the calls in one cluster, whose members `ClusterProbe` recognises.
@NullMarked
package dev.etcdj.client.internal;

import org.jspecify.annotations.NullMarked;
