package dev.etcdj.server.api.gateway;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.transport.call.Statuses;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Counts one JSON call in the metrics of gRPC, as etcd does, whose gateway is a gRPC client. The
/// bytes are those of the protobuf messages.
final class GatewayMeter {
  private static final Metadata.Key<String> API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private final ServerStreamTracer tracer;

  /// Written by the thread that sends the response, and read by the loop.
  private volatile Status status = Status.CANCELLED;

  private boolean closed;

  GatewayMeter(ServerStreamTracer.Factory metrics, String method, GatewayOrigin origin) {
    Metadata headers = new Metadata();
    byte[] version = origin.clientApiVersion();
    if (version != null) {
      headers.put(API_VERSION, new String(version, StandardCharsets.US_ASCII));
    }
    this.tracer = metrics.newServerStreamTracer(method, headers);
  }

  void received(int bytes) {
    tracer.inboundMessage(0);
    tracer.inboundWireSize(bytes);
  }

  /// Any thread.
  void sent(int bytes) {
    tracer.outboundMessage(0);
    tracer.outboundWireSize(bytes);
  }

  /// Sets the status that [#close] counts. Any thread.
  ///
  /// @param error null for success
  void ended(@Nullable EtcdException error) {
    status = error == null ? Status.OK : Statuses.of(error);
  }

  /// Counts the call as handled, once. A call that has not ended was cancelled by its client.
  void close() {
    if (!closed) {
      closed = true;
      tracer.streamClosed(status);
    }
  }
}
