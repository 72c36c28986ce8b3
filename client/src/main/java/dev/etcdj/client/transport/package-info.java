/// Connections and calls: endpoints, balancing, retry rules, credentials, deadlines.
///
/// Read in this order: `Transport` (connections), `Calls` (one call), `RetriableCall` (its
/// attempts), `Retry` (which failures allow another), `PasswordLogin` (tokens), `EndpointResolver`
/// (DNS).
///
/// A call waits for a connection until its deadline. Calls are distributed round-robin over the
/// connected endpoints. `MemberBalancer` skips those that have just failed, so a retry goes to
/// another member. `MemberConnection` connects again if its member stays without a leader.
/// `ClusterChoice` keeps the calls in one cluster, whose members `ClusterProbe` recognises.
///
/// `Transport`, `Calls`, `Retry` and `Errors` are public only because the client's other packages
/// use them. They are deprecated so that applications do not.
@NullMarked
package dev.etcdj.client.transport;

import org.jspecify.annotations.NullMarked;
