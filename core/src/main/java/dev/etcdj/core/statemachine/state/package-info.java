/// Holds the replicated state: keys, leases, alarms, members, users, roles and the cluster version.
///
/// Read in this order: [Command], [ReplicatedState], [Executor], then the parts: [LeaseStore],
/// [AlarmStore], [ClusterMembership] and [AuthStore]. The keys are in the store of `mvcc`.
///
/// Only the apply loop changes the state, in the write batch of one entry. After a restart, the
/// store therefore holds all effects of an entry or none. The package uses no clock and no network.
@NullMarked
package dev.etcdj.core.statemachine.state;

import org.jspecify.annotations.NullMarked;
