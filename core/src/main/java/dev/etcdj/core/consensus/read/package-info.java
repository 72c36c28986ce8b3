/// Makes reads linearizable with Raft's ReadIndex.
///
/// Read in this order: [LinearizableReads] (one ReadIndex request serves a batch of reads),
/// [AppliedWaits] (waits until a Raft index is applied), [CommittedWait] (waits until the commit
/// index is applied), [ReadLeases] (the durations for lease-based reads).
///
/// | thread | does |
/// |---|---|
/// | event loops | queue a read, and send a ReadIndex request if none is pending |
/// | raft-loop | delivers ReadIndex responses and reports leader changes |
/// | apply-loop | lets reads proceed when their read index is applied |
/// | timers | retries ReadIndex requests and times out their reads |
///
/// Lock order: the locks of [LinearizableReads] and [AppliedWaits] are never held together.
/// Callbacks run without either lock.
@NullMarked
package dev.etcdj.core.consensus.read;

import org.jspecify.annotations.NullMarked;
