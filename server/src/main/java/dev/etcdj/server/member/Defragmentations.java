package dev.etcdj.server.member;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.server.api.grpc.GrpcHealth;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.defrag.AutoDefragmentation;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.server.observability.metrics.Metrics;
import java.util.function.Consumer;

/// Wires the defragmentation of a member's store as its settings say.
final class Defragmentations {
  /// All members compact together, so an automatic run is due on all at once. Each waits this long
  /// for every member with a lower ID, so that they do not all load their disks together.
  static final long STAGGER_NANOS = 30_000_000_000L;

  /// Bound during an automatic run. Probes are not told of one, because runs may overlap and no
  /// member would seem to serve.
  private static final ScopedValue<Boolean> AUTOMATIC = ScopedValue.newInstance();

  private Defragmentations() {}

  /// @param health may report NOT_SERVING during a defragmentation (MAINT-7)
  static Defragmentation of(
      MemberContext context, StateMachine machine, Metrics metrics, GrpcHealth health) {
    ServerConfig config = context.config();
    Consumer<Boolean> serving = now -> health.setServing(now && !context.lifecycle().isClosed());
    Backend backend = machine.state().backend();
    boolean tellProbes = config.features().has(Feature.STOP_GRPC_SERVICE_ON_DEFRAG);
    Defragmentation defragmentation =
        new Defragmentation(
            backend,
            DataDir.of(config.storage()).db(),
            context.nanoClock(),
            new Reports(metrics, tellProbes ? serving : _ -> {}));
    if (config.compaction().autoDefrag()) {
      Runnable run = () -> ScopedValue.where(AUTOMATIC, true).run(defragmentation::attempt);
      Runnable start = () -> Thread.ofPlatform().daemon().name("auto-defrag").start(run);
      AutoDefragmentation auto =
          new AutoDefragmentation(
              backend::space,
              () -> machine.timers().after(delayNanos(machine.membership()), start));
      machine.timers().every(AutoDefragmentation.LOOK_NANOS, auto::look);
    }
    return defragmentation;
  }

  /// How long this member waits before an automatic run.
  static long delayNanos(Membership membership) {
    return STAGGER_NANOS
        * membership.members().stream()
            .filter(member -> Long.compareUnsigned(member.id(), membership.self()) < 0)
            .count();
  }

  private record Reports(Metrics metrics, Consumer<Boolean> serving)
      implements Defragmentation.Listener {
    @Override
    public void began() {
      tell(false);
    }

    @Override
    public void ended() {
      tell(true);
    }

    private void tell(boolean isServing) {
      if (!AUTOMATIC.isBound()) {
        serving.accept(isServing);
      }
    }

    @Override
    public void took(long nanos) {
      metrics.storage().diskBackendDefragDuration.observe(nanos);
    }
  }
}
