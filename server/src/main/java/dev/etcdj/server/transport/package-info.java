/// Turns the bytes of connections into HTTP requests and gRPC calls, and links the members.
///
/// Read in this order: `port` (the client port), `http` (HTTP/1.1, listeners and event loops, also
/// for the peer port), `direct` (the fast path for gRPC), `call` (what the port shares with the
/// services), `grpcnetty` (the uses of grpc-java's internals), `tls` and `dial`.
/// `peer` is the protocol between members. `tcpproxy` is the TCP gateway, which is not part of a
/// member.
///
/// The code runs on Netty's event loops and must not block there. The room does not know what a
/// request means: the room `member` gives it the services and routes.
@NullMarked
package dev.etcdj.server.transport;

import org.jspecify.annotations.NullMarked;
