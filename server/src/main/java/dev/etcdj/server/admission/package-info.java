/// Decides whether the member has capacity for a call, for every transport.
///
/// This package holds the limiters, and `policy` gives each call a permit that uses them.
///
/// Read in this order: [dev.etcdj.server.admission.Admission] (all decisions),
/// [dev.etcdj.server.admission.Account] (what one call holds),
/// [dev.etcdj.server.admission.Flow] and [dev.etcdj.server.admission.FairQueue] (whose turn it is),
/// [dev.etcdj.server.admission.Window] (the bound on writes),
/// [dev.etcdj.server.admission.WatchBacklog] (which events are late); then the users of the pool:
/// `OpenCalls`, [dev.etcdj.server.admission.RequestMemory] and
/// [dev.etcdj.server.admission.MemoryQueue].
///
/// | thread        | does                                                     | may block on |
/// |---------------|----------------------------------------------------------|--------------|
/// | a call's loop | acquires and releases its account and its window's ticket | nothing      |
/// | timers        | samples the watch streams, ends waits                    | nothing      |
/// | a peer's loop | hands the backlogs of another member to the window       | nothing      |
/// | big-reads     | resizes the reservation of a large read                  | the store    |
///
/// `MemoryBudget` has each use's share of the memory. `BackgroundPacer` makes snapshots, hashes,
/// compaction and defragmentation yield to writes. Four kinds of work do not pause:
///
/// - Work that holds up the next compaction, because the store could grow to its quota.
/// - A `HashKV` that a compaction has restarted, because the next one could restart it again.
/// - A hash for a corruption check, because the other member waits for only one request timeout.
/// - The `Hash` RPC, because the file grows while its read transaction is open.
///
/// Invariants: a refusal comes before the proposal, so it means that nothing happened; a limiter
/// calls back only after it has released its lock.
@NullMarked
package dev.etcdj.server.admission;

import org.jspecify.annotations.NullMarked;
