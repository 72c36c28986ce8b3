/// Serves gRPC and HTTP to clients on one socket.
///
/// Read in this order: [ClientPort], `PortNegotiator` (detects the protocol from the first bytes),
/// `GrpcConnections` (builds the Netty pipeline of an HTTP/2 connection), `HttpStreams` (serves its
/// streams that are not gRPC), `CallHeaders` and `GoStyleServices` (return etcd's errors where
/// grpc-java's differ).
///
/// Several handlers keep one connection from harming others. `FrameBatches` and `SmallWrites` keep
/// it within its slices of the event loop, `FrameAllowance` closes it in a flood, `RequestFlow`
/// limits its memory, and `FinishedStreams` its calls. `CallDeadlines` and `ConnectionAbort` decide
/// how calls end. `SendProgress` tells a slow client from a stalled one. `PingPolicy` limits its
/// pings as etcd does.
///
/// The code runs on the connection's event loop.
@NullMarked
package dev.etcdj.server.transport.port;

import org.jspecify.annotations.NullMarked;
