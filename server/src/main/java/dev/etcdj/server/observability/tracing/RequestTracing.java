package dev.etcdj.server.observability.tracing;

import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.server.config.TracingConfig;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Traces calls and sends their spans to a collector, in batches and on a thread of its own. Spans
/// that the collector does not take in time are dropped; no call waits for it.
///
/// A call continues the trace that its client names in the metadata `traceparent`, sampled or not
/// as the client has decided; of the others so many of a million are sampled.
public final class RequestTracing extends ServerStreamTracer.Factory implements AutoCloseable {
  private static final long LAST_SPANS_SECONDS = 2;

  private final SpanClock clock;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  /// Begins to trace.
  ///
  /// @param nanoClock monotonic, by which the stages of writes are measured
  public RequestTracing(TracingConfig config, LongSupplier nanoClock) {
    this.clock = new SpanClock(InstantSource.system(), nanoClock);
    AttributesBuilder about = Attributes.builder().put("service.name", config.serviceName());
    if (!config.instanceId().isEmpty()) {
      var _ = about.put("service.instance.id", config.instanceId());
    }
    OtlpGrpcSpanExporter exporter =
        OtlpGrpcSpanExporter.builder().setEndpoint("http://" + config.address()).build();
    this.provider =
        SdkTracerProvider.builder()
            .setClock(clock)
            .setResource(Resource.getDefault().merge(Resource.create(about.build())))
            .setSampler(Sampler.parentBased(sampler(config.samplesPerMillion())))
            .addSpanProcessor(BatchSpanProcessor.builder(exporter).build())
            .build();
    this.tracer = provider.get("dev.etcdj");
  }

  private static Sampler sampler(int samplesPerMillion) {
    return samplesPerMillion == 0
        ? Sampler.alwaysOff()
        : Sampler.traceIdRatioBased(samplesPerMillion / (double) TracingConfig.MILLION);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    Context caller =
        W3CTraceContextPropagator.getInstance().extract(Context.root(), headers, Headers.TEXT);
    return new CallSpan(
        tracer
            .spanBuilder(fullMethodName)
            .setParent(caller)
            .setSpanKind(SpanKind.SERVER)
            .setAttribute("rpc.system.name", "grpc")
            .setAttribute("rpc.method", fullMethodName)
            .startSpan());
  }

  /// Adds the stages of writes to the spans of their calls, and passes all on to `next`.
  public ApplyListener stages(ApplyListener next) {
    return new StageSpans(tracer, clock, next);
  }

  /// Sends what there is, for two seconds at most.
  @Override
  public void close() {
    var _ = provider.shutdown().join(LAST_SPANS_SECONDS, TimeUnit.SECONDS);
  }

  /// The metadata of a call as the propagator reads it.
  private enum Headers implements TextMapGetter<Metadata> {
    TEXT;

    @SuppressWarnings("deprecation") // abstract in versions that an embedding program may have
    @Override
    public Iterable<String> keys(Metadata headers) {
      return headers.keys();
    }

    @Override
    public @Nullable String get(@Nullable Metadata headers, String key) {
      return headers == null
          ? null
          : headers.get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER));
    }
  }
}
