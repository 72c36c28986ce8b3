/// Decides whether the member has capacity for a call, for every transport.
///
/// Read in this order: [dev.etcdj.server.admission.Admission] (all decisions),
/// [dev.etcdj.server.admission.Permit] (what one call holds),
/// [dev.etcdj.server.admission.RefusalReason]; then the limiters: `OpenCalls`,
/// [dev.etcdj.server.admission.RequestMemory], `WriteLimit`, `WatchThrottle` with
/// `WriteRate`, and [dev.etcdj.server.admission.ResponseMemory].
///
/// | thread        | does                                                        | may block on |
/// |---------------|-------------------------------------------------------------|--------------|
/// | a call's loop | acquires and releases the call's permit                     | nothing      |
/// | timers        | adapts the write limit, resumes delayed writes, ends waits  | nothing      |
/// | big-reads     | resizes the reservation of a large read                     | the store    |
///
/// Invariants: a refusal comes before the proposal, so it means that nothing happened; a limiter
/// calls back only after it has released its lock.
@NullMarked
package dev.etcdj.server.admission;

import org.jspecify.annotations.NullMarked;
