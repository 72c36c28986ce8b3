/// Records a member's last hour, so that an operator can see what happened after it has ended.
///
/// Read in this order: [HistoryRecorder], [MemberSampler], [StateChanges], [KeyLosses],
/// [HistoryRing], [HistoryFile]. The member only records; `etcdctl-j` decides what was trouble.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | reports | samples the metrics, and builds responses | the locks of the tables that it reads |
/// | apply-loop | counts deletes in the [DeleteCounter] | its lock |
/// | history-file | reads and writes the file | the disk |
///
/// Invariants: only deletes do work for the history; no failure in it stops the member; the
/// ring takes at most 1.5 MiB of the heap, and as much of the disk.
@NullMarked
package dev.etcdj.server.observability.history;

import org.jspecify.annotations.NullMarked;
