/// Runs the member's loops, such as the Raft loop and the apply loop. Each loop is an [Agent].
///
/// Read in this order: [Agent] (one iteration of a loop), [AgentRunner] (runs an agent on its own
/// thread), [Wakeup] (notifies an agent of new work), [ChainedAgent] (runs several agents on one
/// thread under light load). [Poller] repeats a task that is no agent, because it may block.
///
/// **An agent is a role, not a fixed thread.**
///
/// Each agent has its own thread, which has the agent's name. Waking that thread often costs more
/// than the work itself. So while the agent's own thread is asleep, another thread that has a
/// little work for the agent may run the agent *inline*: it calls the agent directly. This happens
/// for two agents:
///
/// | agent | may also run on | when |
/// |---|---|---|
/// | raft-loop | a thread that proposes, usually an event loop | no other write is in flight |
/// | raft-loop | the event loop of a peer connection | it has received Raft messages |
/// | raft-loop | the wal-sync thread | it has written only a few entries |
/// | apply-loop | the wal-sync thread | as above, and the entries to apply are few and small |
///
/// At most one thread runs an agent at a time, and that thread sees all writes of the agent's
/// earlier iterations. State that only the agent uses therefore needs no lock.
///
/// Throughout this module, "runs on the Raft loop" and `@OwnedBy("raft-loop")` mean "on whichever
/// thread is running that agent", and likewise for the apply loop. A stack trace may therefore show
/// the Raft loop on an event loop. With `-Detcdj.borrowThreads=false`, every agent runs only on its
/// own thread.
@NullMarked
package dev.etcdj.core.agent;

import org.jspecify.annotations.NullMarked;
