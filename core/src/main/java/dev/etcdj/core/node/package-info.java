/// Assembles a member from the other packages, without sockets and without threads.
///
/// Read in this order: [StateMachine] (the state, the apply loop, proposals and reads), [CoreNode]
/// (adds Raft, the WAL, watches and leases), then [NodeServices] (adds the RPCs).
///
/// The owner of a node supplies its [NodeStorage], its clock and its peers, and drives its agents.
/// A real member gives each agent a thread. The simulation runs all of them on one thread.
@NullMarked
package dev.etcdj.core.node;

import org.jspecify.annotations.NullMarked;
