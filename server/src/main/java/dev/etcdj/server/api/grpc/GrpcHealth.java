package dev.etcdj.server.api.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;

/// The gRPC health service, which reports on the server as a whole (MAINT-111). It reports
/// NOT_SERVING at first. Thread-safe.
public final class GrpcHealth {
  private final HealthStatusManager manager = new HealthStatusManager();

  // Guarded by this.
  private boolean serving;
  private boolean shedding;

  public GrpcHealth() {
    publish();
  }

  public synchronized void setServing(boolean now) {
    serving = now;
    publish();
  }

  /// The status is also NOT_SERVING while the member sheds its clients.
  public synchronized void setShedding(boolean now) {
    shedding = now;
    publish();
  }

  private void publish() {
    manager.setStatus(
        HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
        serving && !shedding ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  ServerServiceDefinition definition(ServerInterceptor outer) {
    return ServerInterceptors.intercept(manager.getHealthService(), new GoStyleHealth(), outer);
  }

  /// Omits the service's name from the error, as Go's library does.
  private static final class GoStyleHealth implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              boolean unknown = status.getCode() == Status.Code.NOT_FOUND;
              super.close(unknown ? status.withDescription("unknown service") : status, trailers);
            }
          },
          headers);
    }
  }
}
