/// Describes the members of a cluster: their IDs, URLs and JSON form.
///
/// Read in this order: [Member], [Membership] (a read-only view of the current members),
/// [MemberIds], [MemberJson], [V2Store]. Log entries change the members through
/// `ClusterMembership`, in `statemachine.state`, which notifies a [PeerDirectory].
///
/// The package starts no threads, and any thread may use its values.
@NullMarked
package dev.etcdj.core.membership;

import org.jspecify.annotations.NullMarked;
