/// Names the reasons why an overloaded member refuses a request.
///
/// [RefusalReason] creates the errors, both for the bounded queues in `core` and for the server's
/// overload control. A request is refused only before it is proposed to Raft, so a refused request
/// has changed nothing.
@NullMarked
package dev.etcdj.core.refusal;

import org.jspecify.annotations.NullMarked;
