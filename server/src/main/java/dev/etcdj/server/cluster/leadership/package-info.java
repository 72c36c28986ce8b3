/// Transfers leadership away from a faulty disk, and to the member that the operator prefers.
///
/// [DiskHandOver] looks for a voter with better disks, and [LeaderPriority] for one with a higher
/// priority. [TieBreaker] does that without a delay on a member with priority 0. All take what they
/// know of the members from the package `health`.
///
/// They look on `timers`, and choose on the raft loop. Each class guards its state with its own
/// monitor, which it takes before that of `MemberHealth`.
@NullMarked
package dev.etcdj.server.cluster.leadership;

import org.jspecify.annotations.NullMarked;
