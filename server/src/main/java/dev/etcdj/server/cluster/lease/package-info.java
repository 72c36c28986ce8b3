/// What only a live member does with leases: the leader keeps their deadlines, renews them and has
/// the expired revoked; everybody else asks the leader. Which leases there are is replicated state
/// ([dev.etcdj.server.statemachine.state.LeaseStore]).
///
/// Read in this order: [dev.etcdj.server.cluster.lease.Lessor],
/// [dev.etcdj.server.cluster.lease.LeadershipCheck], [dev.etcdj.server.cluster.lease.LeaseExpirer],
/// [dev.etcdj.server.cluster.lease.LeaseRenewals], `RenewalBatches`.
///
/// Everything here stands above `propose`: an expired lease ends by an ordinary revoke in the log.
@NullMarked
package dev.etcdj.server.cluster.lease;

import org.jspecify.annotations.NullMarked;
