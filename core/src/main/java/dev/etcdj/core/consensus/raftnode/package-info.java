/// Runs the Raft state machine of the module `raft` in a loop, and dispatches its output.
///
/// Read in this order: [RaftHandle] (the interface for other threads), [RaftLoop], [ReadyPump]
/// (distributes a `Ready`), [WalLog] (the durable log), [LogCompactor] (writes snapshot records
/// and compacts the log), `LeadershipTransfer`.
///
/// | thread | owns | receives | passes work to |
/// |---|---|---|---|
/// | raft-loop | RawNode, WalLog, ticks | bounded queues | wal-sync, wal-read, apply-loop, peers |
///
/// [RaftLoop.Capacity] limits the inbox and the proposal queue. The queue of storage responses is
/// bounded by the work that the loop has submitted. One thread at a time runs the loop;
/// `AgentRunner` decides which one.
///
/// The loop never blocks. If the disk stalls, the WAL's queue fills, the loop stops taking
/// proposals, and clients are refused once the proposal queue is full. Heartbeats continue.
///
/// Invariants: a message that acknowledges a write is sent only after the WAL has made the write
/// durable. Storage work is submitted in the order in which Raft produced it. applied ≤ committed.
@NullMarked
package dev.etcdj.core.consensus.raftnode;

import org.jspecify.annotations.NullMarked;
