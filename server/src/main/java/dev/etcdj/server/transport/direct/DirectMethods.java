package dev.etcdj.server.transport.direct;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The methods that a port serves the short way, by their HTTP path. Immutable.
public final class DirectMethods {
  private static final ServerStreamTracer UNTRACED = new ServerStreamTracer() {};

  /// Its handler sends one short message for each request, on the event loop.
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";

  private final Map<CharSequence, ServerMethodDefinition<?, ?>> byPath = new HashMap<>();
  private final ServerStreamTracer.@Nullable Factory counting;
  private final LongFunction<@Nullable Status> tooLong;

  /// @param tracers the first one only counts. Any further one, such as distributed tracing, needs
  ///     gRPC's contexts: no method is served the short way then
  /// @param tooLong from the length of a request to its refusal, if it gets one
  public DirectMethods(
      List<ServerServiceDefinition> services,
      List<ServerStreamTracer.Factory> tracers,
      LongFunction<@Nullable Status> tooLong) {
    this.tooLong = tooLong;
    counting = tracers.isEmpty() ? null : tracers.getFirst();
    if (tracers.size() <= 1) {
      services.forEach(service -> service.getMethods().forEach(this::add));
    }
  }

  private void add(ServerMethodDefinition<?, ?> method) {
    MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
    if (RequestHead.isUnary(method) || descriptor.getFullMethodName().equals(KEEP_ALIVE)) {
      byPath.put(AsciiString.of("/" + descriptor.getFullMethodName()), method);
    }
  }

  @Nullable ServerMethodDefinition<?, ?> at(@Nullable CharSequence path) {
    return byPath.get(path);
  }

  /// Why a message with this prefix is not read, on a stream without compression; else null.
  @Nullable Status refusal(int flags, long length) {
    return switch (flags) {
      case 0 -> tooLong.apply(length);
      case 1 ->
          Status.INTERNAL.withDescription(
              "grpc: compressed flag set with identity or empty encoding");
      default ->
          Status.INTERNAL.withDescription("grpc: received unexpected payload format " + flags);
    };
  }

  ServerStreamTracer tracer(MethodDescriptor<?, ?> method, Metadata headers) {
    return counting == null
        ? UNTRACED
        : counting.newServerStreamTracer(method.getFullMethodName(), headers);
  }
}
