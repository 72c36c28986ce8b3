/// Runs the Raft state machine of the module `raft` in a loop, and passes its output to the WAL,
/// the apply loop and the peers.
///
/// Read in this order: [RaftHandle] (the interface for other threads), [RaftLoop], [ReadyPump]
/// (dispatches a `Ready`), [WalLog] (the durable log), [LogCompactor] (writes snapshot records and
/// compacts the log), `LeadershipTransfer`.
///
/// **"raft-loop" is a role, not always the same thread.** The loop has its own thread of that name.
/// While that thread is asleep, another thread may run a few iterations of the loop inline, which
/// saves two context switches. `AgentRunner` ensures that only one thread runs the loop at a time.
/// `@OwnedBy("raft-loop")` and "runs on the Raft loop" refer to whichever thread is running it.
///
/// | thread | when it runs the Raft loop |
/// |---|---|
/// | the loop's own thread | when a tick is due, or when another thread wakes it |
/// | the WAL writer's thread (wal-sync) | after a small WAL write, if no other write is queued |
/// | the event loop of a peer connection | when it delivers messages with `RaftHandle.step` |
/// | any thread that proposes an entry | if all earlier entries are durable and committed |
///
/// With `-Detcdj.borrowThreads=false`, only the loop's own thread runs the loop.
///
/// The loop owns the `RawNode`, the [WalLog] and the tick schedule. It takes its inputs from three
/// queues. [RaftLoop.Capacity] limits two of them: the inbox (mainly peer messages) and the
/// proposal queue. The third mainly holds the responses of the WAL writer and the apply loop, so
/// the work that the loop has submitted bounds its size.
///
/// The loop never blocks. If the disk stalls, the WAL writer's queue fills, the loop stops taking
/// proposals, and clients are refused once the proposal queue is full. Heartbeats continue.
///
/// Invariants:
///
/// - A message that acknowledges a write is sent only after the WAL has made the write durable.
/// - Work goes to the WAL writer and to the apply loop in the order in which Raft produced it.
/// - The applied index never exceeds the commit index.
@NullMarked
package dev.etcdj.core.consensus.raftnode;

import org.jspecify.annotations.NullMarked;
