/// Describes requests for the slow log, the top lists and the audit log.
///
/// [RequestedRange] finds the key of a request, [RequestText] prints a request, and
/// [ProposedRequest] recovers one from its Raft entry. No text holds a value or a password, and all
/// have a bounded length. Nothing here has state.
@NullMarked
package dev.etcdj.server.observability.requests;

import org.jspecify.annotations.NullMarked;
