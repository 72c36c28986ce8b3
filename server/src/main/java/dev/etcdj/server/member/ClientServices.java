package dev.etcdj.server.member;

import dev.etcdj.server.api.grpc.GrpcHealth;
import dev.etcdj.server.api.grpc.GrpcServices;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.http.Versions;

/// Builds the table of all RPCs, and its gRPC services.
final class ClientServices {
  final GrpcHealth health = new GrpcHealth();
  final Versions versions;
  final MemberChanges changes;
  final Services all;
  final GrpcServices grpc;

  ClientServices(
      MemberContext context,
      NodeWiring parts,
      Observability observability,
      PipelineWiring pipelineWiring,
      Services.Extensions extensions) {
    MemberCore core = parts.core;
    Metrics metrics = observability.metrics;
    StatusReporter status = pipelineWiring.status;
    this.versions = new MemberVersions(core.machine().membership(), status);
    this.changes = Reconfiguration.of(context, core, parts.transport, observability.memberMetrics);
    Defragmentation defragmentation = Defragmentations.of(context, core.machine(), metrics, health);
    Services.Administration admin =
        new Services.Administration(
            status, core.health(), changes, defragmentation, parts.snapshots::open);
    this.all =
        new Services(
            core.node().serviceParts(),
            pipelineWiring.services,
            pipelineWiring.overload,
            admin,
            extensions);
    this.grpc = new GrpcServices(all, health, metrics.grpc()::sentAlong);
    core.health().onShedding(health::setShedding);
  }
}
