/// Forwards TCP connections to the members of a cluster, for `etcd-j gateway`.
///
/// Read in this order: [TcpProxy] (accepts and dials), `ProxyTargets` (chooses a member), `Relay`
/// (copies bytes). No byte is interpreted, so TLS passes through.
///
/// A client's connection and its connection to a member share one event loop. Host names are
/// resolved on virtual threads, at most one for each connection.
@NullMarked
package dev.etcdj.server.transport.tcpproxy;

import org.jspecify.annotations.NullMarked;
