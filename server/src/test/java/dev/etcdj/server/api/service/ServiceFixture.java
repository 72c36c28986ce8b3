package dev.etcdj.server.api.service;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.ConnectionCalls;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.SizeLimits;
import dev.etcdj.server.admission.policy.BigReads;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.admission.policy.ReadScheduler;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.ChangesFixture;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.durable.defrag.Defragmentation;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// A [NodeFixture] with what the server adds: overload control, health, and the other services.
public final class ServiceFixture extends NodeFixture {
  private static final int WINDOW_BYTES = 1 << 20;

  public final Admission admission =
      new Admission(
          new Admission.Limits(
              new MemoryPool(4 << 20, 1_600_000), 1_000, WINDOW_BYTES, SizeLimits.NONE),
          false,
          new Admission.Load(() -> 0, watches::revision, _ -> {}),
          new Admission.Clock(machine.nanos::get, machine.timers::after));
  public final PrefixQuotas quotas = new PrefixQuotas(machine.kv::usage, machine.nanos::get);
  public final MemberChanges changes = new ChangesFixture(machine).memberChanges();
  public final MemberHealth health;
  private final OverloadControl overload;

  public ServiceFixture() {
    machine.timers.every(Admission.SWEEP_NANOS, admission::sweep);
    // The other members respond as etcd does.
    MemberCalls calls =
        new MemberCalls(machine.membership, (_, _, _, _, answer) -> answer.done(404, new byte[0]));
    health =
        new MemberHealth(
            HealthCluster.faultsOf(machine),
            new MemberHealth.Self(50, true, () -> false),
            raft,
            calls,
            id -> machine.connections.activeSince(id),
            machine.nanos::get);
    health.start(machine.timers);
    overload = overloadControl(admission, Long.MAX_VALUE, Runnable::run);
  }

  /// Builds a policy as `MemberCore` does.
  ///
  /// @param cachedStoreBytes see [ReadScheduler]
  public OverloadControl overloadControl(
      Admission limiters, long cachedStoreBytes, Executor readThreads) {
    BigReads bigReads =
        new BigReads(
            new BigReads.Limits(100, 1 << 30, null),
            limiters.largeReads(),
            limiters.listThreads(),
            readThreads);
    ReadScheduler reads = new ReadScheduler(machine.state, limiters, cachedStoreBytes, bigReads);
    OverloadControl control =
        new OverloadControl(limiters, machine.state, health, quotas, reads, 1_572_864);
    health.afterEachCheck(
        () -> {
          if (health.hasShedForAPeriod()) {
            control.endShedCalls();
          }
        });
    return control;
  }

  @Override
  public OverloadControl policy() {
    return overload;
  }

  /// All RPCs of the server, on a pipeline of their own. Those of `Inspect` have no reports.
  public Services services() {
    NodeServices core = nodeServices(watches, overload, authenticator, RequestObserver.NONE);
    return new Services(
        parts(watches),
        core,
        overload,
        new Services.Administration(
            new StatusReporter(parts(watches), core.headers(), health),
            health,
            changes,
            new Defragmentation(
                machine.state.backend(),
                Path.of("memory"),
                machine.nanos::get,
                Defragmentation.Listener.NONE),
            () -> CompletableFuture.failedFuture(new IllegalStateException("no files here"))),
        new Services.Extensions(
            null, new InspectOperations(null, null, null, null, null, null, null, null), null));
  }

  /// A client whose calls share the accounts of one connection, as over gRPC.
  public static TestClient connect(Pipeline pipeline) {
    return new TestClient(pipeline, new ConnectionCalls());
  }
}
