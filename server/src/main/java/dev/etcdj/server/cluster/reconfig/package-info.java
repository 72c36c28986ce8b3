/// Changes of the cluster's members while it runs: whether they are safe, how they get into the
/// log, and how a promotion gets to the leader. What a committed change does to the member records
/// is in [dev.etcdj.server.statemachine.state.ClusterMembership].
///
/// Read in this order: [dev.etcdj.server.cluster.reconfig.QuorumGuard],
/// [dev.etcdj.server.cluster.reconfig.MemberChanges],
/// [dev.etcdj.server.cluster.reconfig.Succession],
/// [dev.etcdj.server.cluster.reconfig.PromotionForwarder].
@NullMarked
package dev.etcdj.server.cluster.reconfig;

import org.jspecify.annotations.NullMarked;
