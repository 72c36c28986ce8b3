/// Writes a JSON line for each change and snapshot, and for each refused login or permission.
///
/// Read in this order: [AuditLog] (what gets a line), `AuditLine` (its fields), `AuditWriter` (the
/// queue and the file).
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the event loops | build the lines for requests of clients | the lock of the queue, a leaf |
/// | apply-loop | builds the lines for the member's own changes | the same lock |
/// | audit-log | opens, writes and rotates the file | the file |
///
/// Invariant: each line is either written or counted as dropped.
@NullMarked
package dev.etcdj.server.observability.audit;

import org.jspecify.annotations.NullMarked;
