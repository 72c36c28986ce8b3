package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations.Report;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.traffic.LeaseHolders;
import dev.etcdj.server.observability.traffic.WatchStreams;
import dev.etcdj.server.observability.usage.RevisionSampler;
import dev.etcdj.server.observability.usage.UsageReports;
import java.util.List;
import java.util.concurrent.Executor;

/// Wires each report of the `Inspect` service to its source and its thread. [HistoryWiring] adds
/// the history.
final class InspectReports {
  private InspectReports() {}

  static InspectOperations of(
      MemberContext context,
      MemberCore core,
      PipelineWiring services,
      Certificates certificates,
      Metrics metrics) {
    Executor reports = context.slowWork().reports();
    Executor scans = context.slowWork().reportScans();
    StateMachine machine = core.machine();
    RequestObservers observers = services.observers;
    RevisionSampler revisions =
        new RevisionSampler(
            core.raft()::view,
            machine.applier()::appliedIndex,
            machine.state()::revision,
            machine.reads()::ready,
            context.nanoClock());
    var _ = machine.timers().every(RevisionSampler.PERIOD_NANOS, revisions::sample);
    return new InspectOperations(
        new Report<>(scans, request -> UsageReports.usage(services.usage.store.get(), request)),
        new Report<>(reports, request -> observers.traffic.top(request, observers.nanos())),
        new Report<>(
            reports,
            request ->
                new WatchStreams(core.node().watches().revision(), observers.nanos())
                    .report(services.services.watch().open, request)),
        new Report<>(scans, request -> LeaseHolders.of(machine.state().leases(), request)),
        new Report<>(reports, observers.slowLog::latest),
        new Report<>(reports, _ -> UsageReports.quotas(services.usage.quotas)),
        new Report<>(
            reports,
            _ ->
                MemberDescription.of(
                    context.config(), certificates, services.status, metrics, replicas(core))),
        new Report<>(reports, _ -> revisions.report()));
  }

  private static List<Long> replicas(MemberCore core) {
    return core.machine().membership().members().stream()
        .filter(member -> member.learner() && core.health().isReplica(member.id()))
        .map(member -> member.id())
        .toList();
  }
}
