/// Serves the debugging routes of a running member.
///
/// [DebugVars] serves `/debug/vars` on the connection's event loop. [FlightRecordings] serves
/// `/debug/jfr`, and records on a virtual thread.
@NullMarked
package dev.etcdj.server.observability.debug;

import org.jspecify.annotations.NullMarked;
