/// Tracks lease deadlines on the leader, renews leases and revokes the expired ones. Followers
/// forward keepalives to the leader. Which leases exist is replicated state, which `LeaseStore`
/// holds.
///
/// To follow a keepalive, read [LeaseRenewals] (finds the leader and retries), `RemoteLeader`
/// (forwards to the leader), [LeaseRoutes] (receives on the leader), [LocalLeader],
/// [LeadershipCheck] and [Lessor] (holds the deadlines).
///
/// Then read [LeaseExpirer] (revokes expired leases), [LeaseTimeTransfer] (sends the remaining TTLs
/// to the next leader), `CheckpointSchedule` and [LeaseCheckpointer] (write the remaining TTLs to
/// the Raft log, so that they survive a crash of the leader). [CheckpointCleaner] resets them
/// when etcd leads.
///
/// A renewal starts on the caller's event loop. Retries and expiry start on the `timers` thread. No
/// method blocks.
@NullMarked
package dev.etcdj.core.lease;

import org.jspecify.annotations.NullMarked;
