package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.telemetry.MicrometerObserver;
import dev.etcdj.client.telemetry.OpenTelemetryObserver;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a request is one span and one timing however often it is tried, and each attempt
/// carries the span's context. Method: a server that times out twice and then denies.
@Timeout(120)
class TelemetryTest {
  private final List<String> parents = new CopyOnWriteArrayList<>();
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final InMemorySpanExporter spans = InMemorySpanExporter.create();
  private final OpenTelemetrySdk sdk =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(spans))
                  .build())
          .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
          .build();

  private final class Failing implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      parents.add(headers.get(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER)));
      call.close(
          parents.size() <= 2 ? Status.UNAVAILABLE : Status.PERMISSION_DENIED, new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  @Test
  void requestsAreTimedAndTraced() throws Exception {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new KVGrpc.KVImplBase() {})
            .intercept(new Failing())
            .build()
            .start();
    Semaphore recorded = new Semaphore(0);
    ClientConfig config =
        ClientConfig.to("127.0.0.1:" + server.getPort())
            .withCallTimeout(null)
            .withObserver(new MicrometerObserver(registry))
            .withObserver(new OpenTelemetryObserver(sdk))
            .withObserver(_ -> _ -> recorded.release());
    Span caller = sdk.getTracer("test").spanBuilder("caller").startSpan();
    try (Client client = Client.open(config);
        var _ = caller.makeCurrent()) {
      client.kv().put(copyFromUtf8("k"), copyFromUtf8("v"));
      recorded.acquire();
      client.kv().get(copyFromUtf8("k"));
      recorded.acquire();
    } finally {
      server.shutdownNow();
    }
    assertEquals(
        1,
        registry
            .get("etcd.client.calls")
            .tags("method", "etcdserverpb.KV/Put", "outcome", "unknown")
            .timer()
            .count());
    assertEquals(
        1,
        registry
            .get("etcd.client.calls")
            .tags("code", "PERMISSION_DENIED", "outcome", "failure")
            .timer()
            .count());
    assertEquals(1, registry.get("etcd.client.retries").counter().count());
    SpanData read = spans.getFinishedSpanItems().get(1);
    assertEquals("etcdserverpb.KV/Range", read.getName());
    assertEquals(caller.getSpanContext(), read.getParentSpanContext());
    assertEquals(StatusCode.ERROR, read.getStatus().getStatusCode());
    assertEquals(1, read.getEvents().size());
    assertEquals(2, parents.stream().filter(parent -> parent.contains(read.getSpanId())).count());
  }
}
