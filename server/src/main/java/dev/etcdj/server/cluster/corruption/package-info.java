/// Finds out whether the members' stores hold the same, and raises CORRUPT when they do not
/// (MAINT-60..74).
///
/// Read in this order: [dev.etcdj.server.cluster.corruption.EffectCheck], which always compares
/// what entries did, then etcd's checks, which compare whole stores:
/// [dev.etcdj.server.cluster.corruption.PeerHashes] (what members tell each other), `InitialCheck`
/// before a member serves, `PeriodicCheck` and `CompactionHashCheck` on the leader.
/// [dev.etcdj.server.cluster.corruption.CorruptionMonitor] starts these.
/// [dev.etcdj.server.cluster.corruption.AutoRefetch] has a member act on its own alarm.
/// [dev.etcdj.server.cluster.corruption.RollbackCheck] ends a member whose data are an older copy.
///
/// | thread           | does                                    | waits for               |
/// |------------------|-----------------------------------------|-------------------------|
/// | apply-loop       | `EffectCheck`, between two entries      | nothing                 |
/// | corruption-check | one check at a time                     | peers, the read index   |
/// | hash-for-peer    | walks the store for a member that asks  | nothing                 |
@NullMarked
package dev.etcdj.server.cluster.corruption;

import org.jspecify.annotations.NullMarked;
