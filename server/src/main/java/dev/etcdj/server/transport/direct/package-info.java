/// The short way of unary calls and of keepalives: from Netty's HTTP/2 codec straight to the
/// method's handler and back, without the streams, contexts and write queue of gRPC's server (ADR
/// 14). Handlers cannot tell the two ways apart.
///
/// Read in this order: [dev.etcdj.server.transport.direct.DirectCalls] (which calls come this way),
/// `RequestHead`, `DirectCall` with its two kinds, `AnswerWriter`, `AnswerBody`.
///
/// Everything runs on a connection's event loop; only a unary answer may be given from elsewhere.
@NullMarked
package dev.etcdj.server.transport.direct;

import org.jspecify.annotations.NullMarked;
