/// Assembles a member from the other packages, without sockets and without threads.
///
/// Read in this order: [StateMachine] (the state, the apply loop, proposals and reads), [CoreNode]
/// (adds Raft, the WAL, watches and leases), then [NodeServices] (adds the RPCs).
///
/// The code that creates a node supplies the [NodeStorage], the clock and the transport to other
/// members. That code also runs the node's agents, which are loops such as the Raft loop and the
/// apply loop. The server gives each agent a thread. Simulation tests run all agents on one thread.
@NullMarked
package dev.etcdj.core.node;

import org.jspecify.annotations.NullMarked;
