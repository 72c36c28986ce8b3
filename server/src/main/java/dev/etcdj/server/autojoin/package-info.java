/// Forms a cluster, admits and promotes members, removes unwanted ones, and tells the operator what
/// to do when it cannot (`--auto-join`). ADR 30 has the safety argument.
///
/// A member runs this sequence, and begins it again whenever auto-join has stopped the member:
///
/// 1. `AutoJoinStart` looks at the data directory (`AutoJoinFiles`). While that is empty, `Joiner`
///    asks the listed members (`JoinPeers`, `JoinMessages`) until the member may join or form a
///    cluster. A founder restores the `JoinBackup`. The result is a `StartPlan`.
/// 2. The member opens its storage as the plan says.
/// 3. `AutoJoin` runs with the member. `MembershipReconciler` changes the members on the leader.
///    `ClusterMonitor` asks the others in rounds, and `Survey` says what a round means. The monitor
///    decides whether clients are served, gives `Advice`, and checks each `OperatorRequest`.
/// 4. When the member has stopped, `AutoJoin` sets its data aside or marks it for a recovery, if
///    that is why it stopped. The directory then holds all that the next start needs.
///
/// These classes get their files, clocks and threads through `JoinContext`, so the simulation runs
/// them unchanged. `AutoJoinHost`, `EmptyMember`, `WantedSizeReader` and `ConfiguredBackup` supply
/// the real ones.
///
/// | thread | owns | receives | may block on |
/// |---|---|---|---|
/// | timers | all state | responses, requests, sizes | the disk, while the member is empty |
/// | auto-join-work | nothing | a restore, or a look for requests | the disk, the object store |
/// | auto-join-size | nothing | one read of the wanted size | the size URL |
/// | the starting or closing thread | nothing | the plan; the end of the member | all of these |
@NullMarked
package dev.etcdj.server.autojoin;

import org.jspecify.annotations.NullMarked;
