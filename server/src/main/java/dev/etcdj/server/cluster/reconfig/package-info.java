/// Checks and proposes changes to the members of a running cluster. `ClusterMembership` applies a
/// committed change.
///
/// Read in this order: [QuorumGuard] (refuses a change that could lose the quorum), [MemberChanges]
/// (proposes it), [Succession] (transfers leadership before the leader is removed),
/// [PromotionForwarder] (sends a learner's promotion to the leader).
///
/// Any thread may call these classes. Nothing blocks.
@NullMarked
package dev.etcdj.server.cluster.reconfig;

import org.jspecify.annotations.NullMarked;
