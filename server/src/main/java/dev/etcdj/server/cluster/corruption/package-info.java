/// Compares the stores of the members, and raises the CORRUPT alarm if they differ (MAINT-60..74).
///
/// Start with [EffectCheck], which always runs and compares the effects of entries. etcd's checks
/// compare whole stores through [PeerHashes]: [InitialCheck] before a member serves, and
/// `PeriodicCheck` and `CompactionHashCheck` on the leader, started by [CorruptionMonitor].
/// [AutoRefetch] makes a member with an alarm replace its data. [RollbackCheck] stops a member that
/// runs on an older copy of its data. [ReplicaAlarm] stops a replica in place of the alarm.
///
/// | thread | does | waits for |
/// |---|---|---|
/// | apply-loop | runs `EffectCheck` between two entries | nothing |
/// | corruption-check | runs one of etcd's checks at a time | peers, the read index |
/// | hash-for-peer | hashes the store for another member | nothing |
@NullMarked
package dev.etcdj.server.cluster.corruption;

import org.jspecify.annotations.NullMarked;
