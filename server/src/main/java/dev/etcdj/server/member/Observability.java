package dev.etcdj.server.member;

import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.tracing.RequestTracing;
import io.grpc.ServerStreamTracer;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A member's metrics and tracing. They are built before the core, which records into them.
final class Observability implements AutoCloseable {
  final Metrics metrics;
  final MemberMetrics memberMetrics;

  // Null if tracing is off, so that its classes are not loaded.
  private final @Nullable RequestTracing tracing;

  // Bound with the other gauges by the starting thread, and read at a scrape.
  private volatile Supplier<String> clusterVersion = () -> "";

  Observability(MemberContext context, long memberId) {
    ServerConfig config = context.config();
    Metrics.About about =
        new Metrics.About(
            memberId,
            Version.ETCD,
            Version.OWN,
            () -> clusterVersion.get(),
            config.features().states(),
            config.http().extensiveMetrics());
    this.metrics = new Metrics(about, context.nanoClock());
    this.tracing =
        config.tracing().enabled()
            ? new RequestTracing(config.tracing(), context.nanoClock())
            : null;
    this.memberMetrics = new MemberMetrics(metrics, InstantSource.system());
  }

  /// Binds the gauges whose values are read at each scrape.
  void bindGauges(MemberCore core, MemoryBudget memory, Certificates certificates) {
    clusterVersion = () -> majorAndMinor(core.machine().membership().clusterVersion());
    memberMetrics.bind(core, memory);
    certificates.bind(metrics);
  }

  private static String majorAndMinor(@Nullable String version) {
    return version == null ? "" : version.substring(0, version.lastIndexOf('.'));
  }

  ApplyListener traced(ApplyListener stages) {
    return tracing == null ? stages : tracing.stages(stages);
  }

  List<ServerStreamTracer.Factory> grpcTracers() {
    return tracing == null ? List.of(metrics.grpc()) : List.of(metrics.grpc(), tracing);
  }

  @Override
  public void close() {
    metrics.close();
    if (tracing != null) {
      tracing.close();
    }
  }
}
