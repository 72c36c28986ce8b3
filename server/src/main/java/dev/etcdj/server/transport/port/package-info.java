/// The client port: gRPC and HTTP/1.1 on one socket.
///
/// Read in this order: [dev.etcdj.server.transport.port.ClientPort], `PortNegotiator` (looks at the
/// first bytes of a connection), `GoStyleServices` (answers as etcd's server does where gRPC's own
/// would differ). What keeps one connection from harming others: `FairReads` with `FrameAllowance`
/// (its share of the event loop), `RequestFlow` (its memory), `FinishedStreams` (its calls).
/// `GrpcConnections` puts them together, with `CallDeadlines` and `ConnectionAbort`, which decide
/// how calls end. `SmallWrites` gathers frames per flush, `FairWrites` spreads long responses over
/// turns.
///
/// Everything here runs on a connection's event loop.
@NullMarked
package dev.etcdj.server.transport.port;

import org.jspecify.annotations.NullMarked;
