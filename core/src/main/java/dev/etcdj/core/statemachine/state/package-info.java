/// Holds the replicated state: keys, leases, alarms, members, users, roles and the cluster version.
///
/// Read in this order: [Command], [ReplicatedState], [CommandExecutor], then the parts of the
/// state: [LeaseStore], [AlarmStore], [ClusterMembership] and [AuthStore]. The keys are in the
/// key-value store of the module `mvcc`. [WriteSetChecksums] lets members compare what they have
/// written.
///
/// Only the apply loop changes the state, with one atomic write batch per log entry. A batch is
/// first published in memory, and the thread `backend` writes it to disk later. After a restart,
/// the store contains either all writes of an entry or none. The package uses no clock and no
/// network.
@NullMarked
package dev.etcdj.core.statemachine.state;

import org.jspecify.annotations.NullMarked;
