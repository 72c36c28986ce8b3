/// Serves unary calls and lease keepalives directly from Netty's HTTP/2 codec. This fast path
/// avoids the streams, contexts and write queue of grpc-java's server (ADR 14). Handlers see no
/// difference.
///
/// Read in this order: [DirectCalls] (selects calls by their method), `DirectCall` and its two
/// subclasses, `RequestReader`, `AnswerWriter`, `AnswerBody`, `CompressedMessage`.
///
/// The code runs on the connection's event loop. Only a unary response may come from another
/// thread.
@NullMarked
package dev.etcdj.server.transport.direct;

import org.jspecify.annotations.NullMarked;
