package dev.etcdj.server.observability.tracing;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/// The span of one call, with the name and attributes that etcd's have.
final class CallSpan extends ServerStreamTracer {
  private static final Context.Key<Span> KEY = Context.key("call-span");

  private final Span span;

  CallSpan(Span span) {
    this.span = span;
  }

  /// The span of the call that began in `context`, or null.
  static @Nullable Span of(Context context) {
    return KEY.get(context);
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, span);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
        instanceof InetSocketAddress local) {
      var _ =
          span.setAttribute("server.address", local.getAddress().getHostAddress())
              .setAttribute("server.port", local.getPort());
    }
  }

  @Override
  public void streamClosed(Status status) {
    var _ = span.setAttribute("rpc.response.status_code", status.getCode().name());
    if (isOurs(status.getCode())) {
      String text = status.getDescription();
      var _ = span.setStatus(StatusCode.ERROR, text == null ? "" : text);
    }
    span.end();
  }

  /// Whether it says that something is wrong here, not with the request.
  private static boolean isOurs(Status.Code code) {
    return switch (code) {
      case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> true;
      case OK,
          CANCELLED,
          INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          RESOURCE_EXHAUSTED,
          FAILED_PRECONDITION,
          ABORTED,
          OUT_OF_RANGE,
          UNAUTHENTICATED ->
          false;
    };
  }
}
