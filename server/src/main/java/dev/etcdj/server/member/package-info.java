/// Builds a running member from the lower rooms: a core with threads, ports, metrics and logs.
///
/// Read in this order: [dev.etcdj.server.member.assembly.MemberCore] (a member without threads and
/// ports), `MemberParts` (builds all parts in dependency order), [RunningMember] (the order of
/// start and stop), `MemberLifecycle` (ready, failed, closed).
///
/// `MemberParts` builds `PeerNetwork`, the storage, `Observability`, `NodeWiring`,
/// `PipelineWiring`, `ClientServices`, and the ports (`PeerRoutes`, `ClientListener`). A part gets
/// what it needs in its constructor. To react to the core, it registers with `MemberEvents`.
/// Protocols belong in the lower rooms.
///
/// | feature | wired in |
/// |---|---|
/// | continuous backup | `BackupWiring`; `JoiningWithBackup` while the storage opens |
/// | auto-join | `AutoJoinWiring`; `AutoJoinDecision` before the storage opens |
/// | history | `HistoryWiring` |
/// | prefix quotas and usage | `UsageWiring` |
/// | auth file | `RunningMember` |
/// | top lists, slow log, audit log | `RequestObservers` |
/// | metrics, tracing | `Observability`; `MemberMetrics` has the metric names |
/// | `Inspect` reports | `InspectReports` |
/// | cluster version | `VersionWiring` |
/// | auto-compaction | `AutoCompactionWiring` |
/// | corruption checks | `CorruptionChecks` |
/// | defragmentation | `Defragmentations` |
/// | membership changes | `Reconfiguration` |
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the starting thread | opens the storage, builds the parts, starts agents | disk, peers |
/// | serve-clients | starts to accept clients once the cluster knows the member | the acceptor |
/// | the closing thread | transfers leadership, drains calls, closes the parts | timeouts, disk |
///
/// Each agent of the core gets a thread of its own.
@NullMarked
package dev.etcdj.server.member;

import org.jspecify.annotations.NullMarked;
