package dev.etcdj.server.api.service;

import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.Operations;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.etcdjpb.HistoryRequest;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.api.service.backup.BackupOperations;
import dev.etcdj.server.api.service.cluster.ClusterOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.lock.ElectionOperations;
import dev.etcdj.server.api.service.lock.InProcessClient;
import dev.etcdj.server.api.service.lock.LockOperations;
import dev.etcdj.server.api.service.maintenance.Downgrade;
import dev.etcdj.server.api.service.maintenance.MaintenanceOperations;
import dev.etcdj.server.api.service.maintenance.MoveLeader;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.durable.defrag.Defragmentation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The table of all RPCs: those of `core`, and those that the server adds.
public final class Services {
  private final NodeServices core;
  private final Admission admission;
  private final Operations operations;
  private final StatusReporter status;
  private final ClusterOperations.MemberPromote memberPromote;

  /// What the services `Cluster` and `Maintenance` need in addition to the node.
  ///
  /// @param snapshots opens a snapshot of the applied state for a backup
  public record Administration(
      StatusReporter status,
      MemberHealth health,
      MemberChanges changes,
      Defragmentation defragmentation,
      Supplier<CompletableFuture<SnapshotSource>> snapshots) {}

  /// What the services of `etcdjpb` need.
  ///
  /// @param backup null without `--backup-url`
  public record Extensions(
      BackupOperations.@Nullable Control backup,
      InspectOperations inspect,
      InspectOperations.Report<HistoryRequest, HistoryResponse> history) {}

  /// @param overload the policy of `core`
  public Services(
      NodeServices.Parts node,
      NodeServices core,
      OverloadControl overload,
      Administration admin,
      Extensions extensions) {
    StateMachine machine = node.machine();
    ReplicatedState state = machine.state();
    ResponseHeaders headers = core.headers();
    Supplier<ResponseHeader> header = () -> headers.message(state.kv().revision());
    this.core = core;
    this.admission = overload.admission();
    this.status = admin.status();
    this.memberPromote = new ClusterOperations.MemberPromote(admin.changes(), headers);
    this.operations =
        new Operations(
            Stream.of(
                    core.operations().all(),
                    cluster(machine, admin.changes()),
                    maintenance(node, admin),
                    new BackupOperations(header, extensions.backup()).all(),
                    extensions.inspect().all(header, extensions.history()),
                    locks(overload))
                .<Operation<?>>flatMap(List::stream)
                .toList());
  }

  private List<Operation<?>> cluster(StateMachine machine, MemberChanges changes) {
    ResponseHeaders headers = core.headers();
    return List.of(
        new ClusterOperations.MemberList(machine.membership(), headers),
        new ClusterOperations.MemberAdd(changes, headers),
        new ClusterOperations.MemberRemove(changes, headers),
        new ClusterOperations.MemberUpdate(changes, headers),
        memberPromote);
  }

  private List<Operation<?>> maintenance(NodeServices.Parts node, Administration admin) {
    StateMachine machine = node.machine();
    ReplicatedState state = machine.state();
    ResponseHeaders headers = core.headers();
    long electionNanos = node.config().timing().electionNanos();
    return List.of(
        new MaintenanceOperations.Alarm(headers),
        new MaintenanceOperations.Status(status),
        new MaintenanceOperations.HashKv(state, headers),
        new MaintenanceOperations.Hash(state, headers),
        new MaintenanceOperations.Defragment(admin.defragmentation()),
        new MaintenanceOperations.Snapshot(
            admin.snapshots(), machine.space(), machine.timers(), status),
        new MoveLeader(
            node.raft(), machine.membership(), admin.health(), machine.timers(), electionNanos),
        new Downgrade(state, headers, machine.space(), machine.proposer()));
  }

  private List<Operation<?>> locks(OverloadControl overload) {
    InProcessClient.Api api =
        new InProcessClient.Api(
            core.pipeline(), overload, core.txn(), core.delete(), core.grant(), core.watch());
    return List.of(
        new LockOperations.Lock(api),
        new LockOperations.Unlock(api),
        new ElectionOperations.Campaign(api),
        new ElectionOperations.Proclaim(api),
        new ElectionOperations.Leader(api),
        new ElectionOperations.Observe(api),
        new ElectionOperations.Resign(api));
  }

  /// The pipeline that runs the calls of all [#operations].
  public Pipeline pipeline() {
    return core.pipeline();
  }

  public Operations operations() {
    return operations;
  }

  /// The limiters, from which a transport reserves the memory of a request before it reads it.
  public Admission admission() {
    return admission;
  }

  public StatusReporter status() {
    return status;
  }

  /// The operation that other members forward to the leader.
  public UnaryOperation<MemberPromoteRequest> memberPromote() {
    return memberPromote;
  }
}
