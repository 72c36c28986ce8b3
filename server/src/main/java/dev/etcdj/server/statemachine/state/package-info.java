/// The replicated state: what the log changes, and nothing else. Keys (through the store of
/// `mvcc`), leases, alarms, members, users and roles, the cluster version.
///
/// Read in this order: [dev.etcdj.server.statemachine.state.Command],
/// [dev.etcdj.server.statemachine.state.ReplicatedState],
/// [dev.etcdj.server.statemachine.state.Executor], then the parts:
/// [dev.etcdj.server.statemachine.state.LeaseStore],
/// [dev.etcdj.server.statemachine.state.AlarmStore],
/// [dev.etcdj.server.statemachine.state.ClusterMembership],
/// [dev.etcdj.server.statemachine.state.AuthStore].
///
/// Nothing here knows of time, of callers or of the network. Everything is changed by the apply
/// loop alone, in the write batch of the entry that asks for it, so that every member does the
/// same and a restart finds all of an entry or nothing.
@NullMarked
package dev.etcdj.server.statemachine.state;

import org.jspecify.annotations.NullMarked;
