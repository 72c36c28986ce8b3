/// The replicated log: its values, the contract with storage, and the part that is not durable yet.
///
/// Read in this order: `Entry`, `HardState`, `Snapshot`, `LogReader` (values and the contract with
/// storage), `RaftLog` (the whole as the state machine sees it), `UnstableLog`, `EntryBuffer`;
/// `MemoryLog` is a reader that holds its entries in memory.
///
/// Invariants: applied ≤ applying ≤ committed ≤ lastIndex; a slice that was given out never
/// changes.
@NullMarked
package dev.etcdj.raft.log;

import org.jspecify.annotations.NullMarked;
