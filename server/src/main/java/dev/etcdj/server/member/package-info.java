/// Builds a running member from the lower rooms: a core with threads, ports, metrics and logs.
///
/// Read in this order: [dev.etcdj.server.member.core.MemberCore] (a member without threads and
/// ports), `MemberParts` (builds and connects all parts), [dev.etcdj.server.member.RunningMember]
/// (the order of start and stop), `MemberLifecycle` (ready, failed, closed). The other classes
/// connect parts that do not know each other: `PeerLink` the peer transport and Raft,
/// `ClientListener` the services and the ports, `MemberMetrics` the parts and the metric names.
/// Protocols belong in the lower rooms.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the starting thread | opens the storage, builds the parts, starts agents | disk, peers |
/// | serve-clients | starts to accept clients once the cluster knows the member | the acceptor |
/// | the closing thread | transfers leadership, drains calls, closes the parts | timeouts, disk |
///
/// Each agent of the core gets a thread of its own.
@NullMarked
package dev.etcdj.server.member;

import org.jspecify.annotations.NullMarked;
