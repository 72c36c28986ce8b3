/// Describes the members of a cluster: their IDs, URLs and JSON form.
///
/// Read in this order: [Member], [Membership] (read-only access to the current members),
/// [MemberIds], [MemberJson], [V2Store]. The class `ClusterMembership` in `statemachine.state`
/// applies the log entries that change the membership, and notifies a [PeerDirectory].
///
/// The package starts no threads, and any thread may use its values.
@NullMarked
package dev.etcdj.core.membership;

import org.jspecify.annotations.NullMarked;
