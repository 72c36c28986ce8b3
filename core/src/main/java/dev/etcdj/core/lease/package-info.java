/// Tracks lease deadlines on the leader, renews leases and revokes the expired ones. Followers
/// forward renewals to the leader. The set of leases is replicated state, in `LeaseStore`.
///
/// To follow a keepalive, read [LeaseRenewals] (finds the leader and retries), `RemoteLeader`
/// (forwards), [LeaseRoutes], [LocalLeader], [LeadershipCheck] and [Lessor] (the deadlines).
///
/// Then read [LeaseExpirer] (proposes an ordinary revoke), [LeaseTimeTransfer] (sends the remaining
/// times to the next leader), `CheckpointSchedule` and [LeaseCheckpointer] (write the remaining
/// times to the log, in case the leader crashes).
///
/// Renewals run on the caller's event loop. Retries and expiry start on the `timers` thread. No
/// method blocks.
@NullMarked
package dev.etcdj.core.lease;

import org.jspecify.annotations.NullMarked;
