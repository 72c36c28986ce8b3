/// Connects to a server that has several addresses, some of which may be dead.
///
/// [ConnectRace] serves the connections to peers and those of the TCP gateway. All state of a race
/// belongs to the event loop of its connections.
@NullMarked
package dev.etcdj.server.transport.dial;

import org.jspecify.annotations.NullMarked;
