package dev.etcdj.client.telemetry;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.proto.status.EtcdException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import org.jspecify.annotations.Nullable;

/// Records calls with Micrometer. The program must depend on `micrometer-core`.
///
/// The timer `etcd.client.calls` has the tags `method`, `code` (gRPC's) and `outcome` (`success`,
/// `failure` or `unknown`); a stream counts when it ends. The counter `etcd.client.retries` has
/// `method` and `code`.
///
/// ```java
/// builder.addObserver(new MicrometerObserver(registry));
/// ```
///
/// Thread: safe.
public final class MicrometerObserver implements CallObserver {
  private final MeterRegistry registry;

  /// Records in `registry`.
  public MicrometerObserver(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public Observation start(String method) {
    Timer.Sample sample = Timer.start(registry);
    return new Observation() {
      @Override
      public void retry(EtcdException error) {
        registry
            .counter("etcd.client.retries", "method", method, "code", error.code().name())
            .increment();
      }

      @Override
      public void end(@Nullable EtcdException error) {
        String code = error == null ? "OK" : error.code().name();
        sample.stop(
            registry.timer(
                "etcd.client.calls", "method", method, "code", code, "outcome", outcome(error)));
      }
    };
  }

  private static String outcome(@Nullable EtcdException error) {
    if (error == null) {
      return "success";
    }
    return error instanceof UnknownOutcomeException ? "unknown" : "failure";
  }
}
