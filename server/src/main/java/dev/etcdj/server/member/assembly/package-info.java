/// Assembles the parts of a member that need no socket and no thread.
///
/// Start with [MemberCore], which adds admission, health and the cluster's checks to a `CoreNode`
/// of the module `core`. A real member runs each of its agents on a thread. The simulation runs the
/// same agents on one thread, with simulated clocks, network and disks.
///
/// The core gets its clock, randomness and peers from `CoreNode.Dependencies`, its disk from
/// `MemberStorage`, and its scheduling from `Wakeups`. It reports its events to a [MemberListener].
@NullMarked
package dev.etcdj.server.member.assembly;

import org.jspecify.annotations.NullMarked;
