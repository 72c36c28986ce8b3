/// Assembles the parts of a member that need no socket and no thread.
///
/// Read in this order: [StateMachine] (the state, the apply loop, proposals and reads),
/// [MemberCore] (adds Raft, the WAL and the periodic tasks). A real member runs each agent of the
/// core on a thread. The simulation runs the same agents on one thread, with simulated clocks,
/// network and disks.
///
/// The core gets its clock, randomness and peers from `Node.Dependencies`, its disk from
/// `MemberStorage`, and its scheduling from [Wakeups].
@NullMarked
package dev.etcdj.server.member.core;

import org.jspecify.annotations.NullMarked;
