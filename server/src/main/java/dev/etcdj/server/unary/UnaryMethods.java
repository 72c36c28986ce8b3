package dev.etcdj.server.unary;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The methods that a port serves the short way, by their HTTP path. Immutable.
public final class UnaryMethods {
  private static final ServerStreamTracer UNTRACED = new ServerStreamTracer() {};

  private final Map<CharSequence, ServerMethodDefinition<?, ?>> byPath = new HashMap<>();
  private final ServerStreamTracer.@Nullable Factory counting;

  /// @param tracers the first one only counts. Any further one, such as distributed tracing, needs
  ///     gRPC's contexts: no method is served the short way then
  public UnaryMethods(
      List<ServerServiceDefinition> services, List<ServerStreamTracer.Factory> tracers) {
    counting = tracers.isEmpty() ? null : tracers.getFirst();
    if (tracers.size() <= 1) {
      services.forEach(service -> service.getMethods().forEach(this::add));
    }
  }

  private void add(ServerMethodDefinition<?, ?> method) {
    MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
    if (descriptor.getType() == MethodDescriptor.MethodType.UNARY) {
      byPath.put(AsciiString.of("/" + descriptor.getFullMethodName()), method);
    }
  }

  @Nullable ServerMethodDefinition<?, ?> at(@Nullable CharSequence path) {
    return byPath.get(path);
  }

  ServerStreamTracer tracer(MethodDescriptor<?, ?> method, Metadata headers) {
    return counting == null
        ? UNTRACED
        : counting.newServerStreamTracer(method.getFullMethodName(), headers);
  }
}
