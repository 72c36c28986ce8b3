package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.member.metrics.Metrics;
import dev.etcdj.server.member.replica.StateMachine;
import dev.etcdj.server.statemachine.space.AutoDefragmentation;
import dev.etcdj.server.statemachine.space.Defragmentation;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Wires the defragmentation of a member's store as its settings say.
final class Defragmentations {
  private Defragmentations() {}

  /// @param serving tells probes whether clients are well served here (MAINT-7)
  static Defragmentation of(
      ServerConfig config,
      StateMachine machine,
      Metrics metrics,
      Consumer<Boolean> serving,
      LongSupplier nanoClock) {
    Backend backend = machine.state().backend();
    boolean tellProbes = config.features().has(Feature.STOP_GRPC_SERVICE_ON_DEFRAG);
    Defragmentation defragmentation =
        new Defragmentation(
            backend,
            DataDir.of(config.storage()).db(),
            nanoClock,
            new Reports(metrics, tellProbes ? serving : _ -> {}));
    if (config.compaction().autoDefrag()) {
      AutoDefragmentation auto =
          new AutoDefragmentation(
              backend::space,
              () ->
                  Thread.ofPlatform().daemon().name("auto-defrag").start(defragmentation::attempt));
      machine.timers().every(AutoDefragmentation.LOOK_NANOS, auto::look);
    }
    return defragmentation;
  }

  private record Reports(Metrics metrics, Consumer<Boolean> serving)
      implements Defragmentation.Listener {
    @Override
    public void began() {
      serving.accept(false);
    }

    @Override
    public void ended() {
      serving.accept(true);
    }

    @Override
    public void took(long nanos) {
      metrics.storage().diskBackendDefragDuration.observe(nanos);
    }
  }
}
