/// HTTP/1.1 as the member serves it, on the client port beside gRPC and on the peer port.
///
/// Read in this order: [dev.etcdj.server.transport.http.Route] and
/// [dev.etcdj.server.transport.http.Router] say what serves a path,
/// [dev.etcdj.server.transport.http.HttpServerHandler] runs one connection.
///
/// Everything runs on the event loops of [dev.etcdj.server.transport.http.EventLoops] and nothing
/// blocks there: answers are futures, streamed bodies are read on demand. One connection has one
/// request in work; header, body and idle time are bounded.
@NullMarked
package dev.etcdj.server.transport.http;

import org.jspecify.annotations.NullMarked;
