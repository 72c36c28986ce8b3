/// The short way of a unary call: from Netty's HTTP/2 codec straight to the method's handler and
/// back, without the streams, contexts and write queue of gRPC's server (ADR 14). Handlers cannot
/// tell the two ways apart.
///
/// Read in this order: [dev.etcdj.server.unary.DirectCalls] (which calls come this way),
/// `RequestHead`, `DirectCall`, `AnswerWriter`, `AnswerBody`.
///
/// Everything runs on a connection's event loop; only the answer may be given from elsewhere.
@NullMarked
package dev.etcdj.server.unary;

import org.jspecify.annotations.NullMarked;
