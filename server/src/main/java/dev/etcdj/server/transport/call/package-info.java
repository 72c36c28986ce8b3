/// The types that the client port shares with the code that serves its gRPC calls.
///
/// Read in this order: [dev.etcdj.server.transport.call.ConnectionAttributes] (what a call knows
/// about its connection), [dev.etcdj.server.transport.call.RequestBudget] (the memory limit that
/// the port checks before it reads a request),
/// [dev.etcdj.server.transport.call.HeldInput] (the same for headers and unread messages),
/// [dev.etcdj.server.transport.call.LoopScheduler] (how an event loop divides its time),
/// [dev.etcdj.server.transport.call.LoopClock], [dev.etcdj.server.transport.call.Statuses].
///
/// The package starts no threads. Its callers run on a connection's event loop.
@NullMarked
package dev.etcdj.server.transport.call;

import org.jspecify.annotations.NullMarked;
