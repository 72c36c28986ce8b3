/// Runs the Raft state machine of the module `raft` in a loop, and passes its output on.
///
/// Read in this order: [RaftHandle] (the interface for other threads), [RaftLoop], [ReadyPump]
/// (distributes a `Ready`), [WalLog] (the durable log), [LogCompactor] (writes snapshot records
/// and compacts the log), `LeadershipTransfer`.
///
/// | thread | owns | receives | passes work to |
/// |---|---|---|---|
/// | raft-loop | RawNode, WalLog, ticks | bounded queues | wal-sync, wal-read, apply-loop, peers |
///
/// The inbox holds 4096 messages. The queue of storage responses is bounded by the work that the
/// loop has handed out. One thread at a time runs the loop; see `AgentRunner` for which one.
///
/// The loop never blocks. If the disk stalls, the WAL's queue fills, the loop stops taking
/// proposals, and clients are refused once the inbox is full. Heartbeats continue.
///
/// Invariants: a message that promises durability is sent only after the WAL has confirmed the
/// write. Storage work is passed on in Raft's order. applied ≤ committed.
@NullMarked
package dev.etcdj.core.consensus.raftnode;

import org.jspecify.annotations.NullMarked;
