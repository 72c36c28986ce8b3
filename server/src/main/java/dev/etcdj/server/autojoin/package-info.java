/// Forms a cluster, admits and promotes members, and removes unwanted ones (`--auto-join`).
///
/// ADR 30 has the safety argument. Read in this order: `JoinPeers` (the list, and how it is asked),
/// `Joiner` (a member without data), `AutoJoin` (a member with data), which runs
/// `MembershipReconciler` (on the leader) and `ClusterMonitor` (on every member).
///
/// The package has no thread, socket, file or clock of its own, so the simulation runs it
/// unchanged.
///
/// | thread | owns                  | receives                                   | may block on   |
/// |--------|-----------------------|--------------------------------------------|----------------|
/// | timers | all state of the package | responses, requests and sizes, as timer tasks | nothing |
@NullMarked
package dev.etcdj.server.autojoin;

import org.jspecify.annotations.NullMarked;
