/// Holds the replicated state: keys, leases, alarms, members, users, roles and the cluster version.
///
/// Read in this order: [Command], [ReplicatedState], [CommandExecutor], then the parts:
/// [LeaseStore], [AlarmStore], [ClusterMembership] and [AuthStore]. The keys are in the store of
/// `mvcc`. [WriteSetChecksums] lets members compare what they have written.
///
/// Only the apply loop changes the state, with one write batch per entry. After a restart, the
/// store therefore contains all writes of an entry or none. The package uses no clock and no
/// network.
@NullMarked
package dev.etcdj.core.statemachine.state;

import org.jspecify.annotations.NullMarked;
