/// Names the reasons for which an overloaded member refuses a request.
///
/// The bounded queues of `core` and the server's overload control both throw the errors of
/// [RefusalReason]. A refusal precedes the proposal, so the request has changed nothing.
@NullMarked
package dev.etcdj.core.refusal;

import org.jspecify.annotations.NullMarked;
