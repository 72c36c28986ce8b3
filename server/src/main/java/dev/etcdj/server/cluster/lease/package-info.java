/// Tracks lease deadlines on the leader, renews leases and revokes the expired ones. Followers
/// forward renewals to the leader. The set of leases is replicated state, in `LeaseStore`.
///
/// Read in this order: [Lessor] (the deadlines), [LeadershipCheck], [LeaseExpirer] (proposes an
/// ordinary revoke), [LeaseRenewals], `RenewalBatches`, [LeaseHandOver] (sends the remaining
/// times to the next leader), `CheckpointSchedule` and [LeaseCheckpointer] (keep them in the log,
/// for a leader that dies), [CheckpointSupport].
///
/// Renewals run on the caller's event loop, and expiry starts on the `timers` thread. Nothing
/// blocks.
@NullMarked
package dev.etcdj.server.cluster.lease;

import org.jspecify.annotations.NullMarked;
