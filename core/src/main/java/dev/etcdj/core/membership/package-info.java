/// Describes the members of a cluster: their IDs, URLs and JSON form.
///
/// Read in this order: [Member], [Membership] (a read-only view of the current members),
/// [MemberIds], [MemberJson], [V2Store]. The package `discovery` finds the members of a new
/// cluster. The log changes the members through `ClusterMembership`, in the room `statemachine`.
///
/// The room starts no threads of the member, and any thread may use its values.
@NullMarked
package dev.etcdj.core.membership;

import org.jspecify.annotations.NullMarked;
