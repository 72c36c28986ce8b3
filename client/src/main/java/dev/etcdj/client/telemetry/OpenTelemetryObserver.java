package dev.etcdj.client.telemetry;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Records a client span for each request and stream, and sends its context to the member. The
/// program must depend on `opentelemetry-api`.
///
/// A request's span is a child of its caller's, and each retry is an event in it. Keys and values
/// are not recorded.
///
/// ```java
/// builder.addObserver(new OpenTelemetryObserver(openTelemetry));
/// ```
///
/// Thread: safe.
public final class OpenTelemetryObserver implements CallObserver {
  private final Tracer tracer;
  private final TextMapPropagator propagator;

  /// Uses the tracer provider and the propagators of `openTelemetry`.
  public OpenTelemetryObserver(OpenTelemetry openTelemetry) {
    this.tracer = openTelemetry.getTracer("dev.etcdj.client");
    this.propagator = openTelemetry.getPropagators().getTextMapPropagator();
  }

  @Override
  public Observation start(String method) {
    int slash = method.indexOf('/');
    Span span =
        tracer
            .spanBuilder(method)
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute("rpc.system", "grpc")
            .setAttribute("rpc.service", method.substring(0, slash))
            .setAttribute("rpc.method", method.substring(slash + 1))
            .startSpan();
    Context context = Context.current().with(span);
    return new Observation() {
      @Override
      public void addHeaders(BiConsumer<String, String> headers) {
        propagator.inject(context, headers, (carrier, name, value) -> headers.accept(name, value));
      }

      @Override
      public void retry(EtcdException error) {
        span.addEvent("retry", Attributes.builder().put("reason", error.text()).build());
      }

      @Override
      public void end(@Nullable EtcdException error) {
        span.setAttribute("rpc.grpc.status_code", error == null ? 0 : error.code().number());
        // Cancelling is the normal way to end a watch or a keepalive.
        if (error != null && error.code() != RpcError.Code.CANCELED) {
          span.setStatus(StatusCode.ERROR, error.text());
        }
        span.end();
      }
    };
  }
}
