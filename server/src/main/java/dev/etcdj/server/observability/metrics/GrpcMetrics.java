package dev.etcdj.server.observability.metrics;

import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts calls by method and outcome (grpc_server_*). One tracer per method serves all its calls,
/// so counting allocates nothing; only timing them, when asked for, takes one per call.
public final class GrpcMetrics extends ServerStreamTracer.Factory {
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final String[] CODES = {
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"
  };
  private static final double[] HANDLING = {
    0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10
  };

  private final NetworkMetrics network;
  private final boolean extensive;
  private final LongSupplier nanoClock;
  private final Vec<Counter> started;
  private final Vec<Counter> handled;
  private final Vec<Counter> received;
  private final Vec<Counter> sent;
  private final Vec<Counter> requests;
  private final Vec<Histogram> handling;
  private final Vec<Counter> streamFailures;
  private final Map<String, PerMethod> methods = new ConcurrentHashMap<>();
  private final ServerStreamTracer unknownMethod = new Bytes();

  // Guarded by this.
  private boolean lacksZeros;

  GrpcMetrics(
      Registry registry, NetworkMetrics network, boolean extensive, LongSupplier nanoClock) {
    this.network = network;
    this.extensive = extensive;
    this.nanoClock = nanoClock;
    String[] labels = {"grpc_method", "grpc_service", "grpc_type"};
    started =
        registry.counters(
            "grpc_server_started_total", "Total number of RPCs started on the server.", labels);
    handled =
        registry.counters(
            "grpc_server_handled_total",
            "Total number of RPCs completed on the server, regardless of success or failure.",
            "grpc_code",
            "grpc_method",
            "grpc_service",
            "grpc_type");
    received =
        registry.counters(
            "grpc_server_msg_received_total",
            "Total number of RPC stream messages received on the server.",
            labels);
    sent =
        registry.counters(
            "grpc_server_msg_sent_total",
            "Total number of gRPC stream messages sent by the server.",
            labels);
    requests =
        registry.counters(
            "etcd_server_client_requests_total",
            "The total number of client requests per client version.",
            "client_api_version",
            "type");
    streamFailures =
        registry.counters(
            "etcd_network_server_stream_failures_total",
            "The total number of stream failures from the local server.",
            "Type",
            "API");
    handling =
        registry.histograms(
            "grpc_server_handling_seconds",
            "Histogram of response latency (seconds) of gRPC that had been application-level"
                + " handled by the server.",
            Histogram.SECONDS,
            HANDLING,
            labels);
  }

  /// Makes the series of all methods, at zero. Once, before the port opens.
  public synchronized void serve(List<ServerServiceDefinition> services) {
    for (ServerServiceDefinition service : services) {
      service
          .getMethods()
          .forEach(
              method -> {
                MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
                methods.put(descriptor.getFullMethodName(), new PerMethod(descriptor));
              });
    }
    lacksZeros = true;
  }

  /// etcd prints a line for each method and code. Most of them stay 0, so they get no meter, which
  /// would cost time at the start, and space in an application's registry.
  synchronized void addZeros(PrometheusText text) {
    if (lacksZeros) {
      lacksZeros = false;
      for (PerMethod method : methods.values()) {
        for (int code = 0; code < CODES.length; code++) {
          handled.addZero(method.outcome(code), text);
        }
      }
    }
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    PerMethod method = methods.get(fullMethodName);
    if (method == null) {
      return unknownMethod;
    }
    method.started.increment();
    String version = headers.get(CLIENT_API_VERSION);
    method.requestsOf(version == null ? "unknown" : version).increment();
    return method.handling == null ? method : new Timed(method, method.handling, nanoClock);
  }

  /// Counts messages that went along with one that was traced.
  ///
  /// @param bytes of these messages
  public void sentAlong(String fullMethodName, int messages, long bytes) {
    PerMethod method = methods.get(fullMethodName);
    if (method != null) {
      method.sent.add(messages);
    }
    network.clientSentBytes.add(bytes);
  }

  /// Returns how many calls of these services have ended, by code.
  public Map<String, Long> handledByCode(Set<String> services) {
    Map<String, Long> counts = new HashMap<>();
    methods.forEach(
        (name, method) -> {
          if (services.contains(MethodDescriptor.extractFullServiceName(name))) {
            for (int code = 0; code < CODES.length; code++) {
              Counter calls = method.handled.get(code);
              counts.merge(CODES[code], calls == null ? 0 : calls.value(), Long::sum);
            }
          }
        });
    return counts;
  }

  private static String typeOf(MethodDescriptor<?, ?> method) {
    return switch (method.getType()) {
      case UNARY -> "unary";
      case CLIENT_STREAMING -> "client_stream";
      case SERVER_STREAMING -> "server_stream";
      case BIDI_STREAMING, UNKNOWN -> "bidi_stream";
    };
  }

  /// Counts bytes alone.
  private class Bytes extends ServerStreamTracer {
    @Override
    public void inboundWireSize(long bytes) {
      network.clientReceivedBytes.add(bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      network.clientSentBytes.add(bytes);
    }
  }

  /// Calls of the clients of one version.
  private record VersionCount(String version, Counter requests) {}

  /// Counts all calls of one method.
  private final class PerMethod extends Bytes {
    private final String name;
    private final String service;
    private final String type;
    private final String streamed;
    private final Counter started;
    private final Counter received;
    private final Counter sent;
    private final AtomicReferenceArray<@Nullable Counter> handled =
        new AtomicReferenceArray<>(CODES.length);
    private final @Nullable Histogram handling;
    // Of the latest call: nearly all clients of a cluster are of one version. Any thread.
    private volatile @Nullable VersionCount latest;

    // What the counter of failed streams calls this one, which end so when a request is malformed.
    private final @Nullable String stream;

    PerMethod(MethodDescriptor<?, ?> method) {
      this.stream =
          switch (method.getFullMethodName()) {
            case "etcdserverpb.Watch/Watch" -> "watch";
            case "etcdserverpb.Lease/LeaseKeepAlive" -> "lease-keepalive";
            default -> null;
          };
      this.service = String.valueOf(method.getServiceName());
      this.name = String.valueOf(method.getBareMethodName());
      this.type = typeOf(method);
      this.streamed = type.equals("unary") ? "unary" : "stream";
      this.started = GrpcMetrics.this.started.with(name, service, type);
      this.received = GrpcMetrics.this.received.with(name, service, type);
      this.sent = GrpcMetrics.this.sent.with(name, service, type);
      this.handling = extensive ? GrpcMetrics.this.handling.with(name, service, type) : null;
    }

    List<String> outcome(int code) {
      return List.of(CODES[code], name, service, type);
    }

    private Counter handled(int code) {
      Counter calls = handled.get(code);
      if (calls == null) {
        calls = GrpcMetrics.this.handled.withKnown(outcome(code));
        handled.set(code, calls);
      }
      return calls;
    }

    Counter requestsOf(String version) {
      VersionCount known = latest;
      if (known == null || !known.version.equals(version)) {
        known = new VersionCount(version, requests.with(version, streamed));
        latest = known;
      }
      return known.requests;
    }

    @Override
    public void inboundMessage(int sequence) {
      received.increment();
    }

    @Override
    public void outboundMessage(int sequence) {
      sent.increment();
    }

    @Override
    public void streamClosed(Status status) {
      // etcd sees a client that closes its connection as one that cancels its calls.
      Status.Code code =
          GrpcCodec.isConnectionLoss(status) ? Status.Code.CANCELLED : status.getCode();
      handled(code.value()).increment();
      if (status.getCode() == Status.Code.INTERNAL && stream != null) {
        streamFailures.with("receive", stream).increment();
      }
    }
  }

  /// One call that is timed.
  private static final class Timed extends ServerStreamTracer {
    private final PerMethod method;
    private final Histogram handling;
    private final long began;
    private final LongSupplier nanoClock;

    Timed(PerMethod method, Histogram handling, LongSupplier nanoClock) {
      this.method = method;
      this.handling = handling;
      this.began = nanoClock.getAsLong();
      this.nanoClock = nanoClock;
    }

    @Override
    public void inboundWireSize(long bytes) {
      method.inboundWireSize(bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      method.outboundWireSize(bytes);
    }

    @Override
    public void inboundMessage(int sequence) {
      method.inboundMessage(sequence);
    }

    @Override
    public void outboundMessage(int sequence) {
      method.outboundMessage(sequence);
    }

    @Override
    public void streamClosed(Status status) {
      method.streamClosed(status);
      handling.observe(nanoClock.getAsLong() - began);
    }
  }
}
