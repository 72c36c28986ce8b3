/// Serves HTTP/1.1 on the client port and on the peer port.
///
/// Read in this order: [Route] and [Router] (find the handler for a path), [HttpServerHandler]
/// (serves one connection), [Listener] and [EventLoops].
///
/// The code runs on event loops and never blocks: responses are futures, and streamed bodies are
/// read on demand. A connection serves one request at a time. Headers, bodies and idle time have
/// limits.
@NullMarked
package dev.etcdj.server.transport.http;

import org.jspecify.annotations.NullMarked;
