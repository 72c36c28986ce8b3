/// Makes reads linearizable with Raft's ReadIndex.
///
/// Read in this order: [LinearizableReads] (one ReadIndex round serves many reads), [AppliedWaits]
/// (waits until an index is applied), [CommittedWait] (waits until the commit index is applied),
/// [ReadLeases] (the durations for lease-based reads).
///
/// | thread | does |
/// |---|---|
/// | rpc-* | adds a read to the next round, and starts the round if none is running |
/// | raft-loop | delivers read indexes and leader changes |
/// | apply-loop | releases the reads whose index is applied |
/// | timers | retries rounds and times them out |
///
/// Lock order: the two locks of this package are never held together. Callbacks run outside them.
@NullMarked
package dev.etcdj.core.consensus.read;

import org.jspecify.annotations.NullMarked;
