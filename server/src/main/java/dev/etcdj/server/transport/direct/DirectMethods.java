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
  /// Its handler sends one short message for each request, on the event loop.
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";

  private final Map<CharSequence, ServerMethodDefinition<?, ?>> byPath = new HashMap<>();
  private final List<ServerStreamTracer.Factory> tracers;
  private final LongFunction<@Nullable Status> tooLong;

  /// @param tooLong from the length of a request to its refusal, if it gets one
  public DirectMethods(
      List<ServerServiceDefinition> services,
      List<ServerStreamTracer.Factory> tracers,
      LongFunction<@Nullable Status> tooLong) {
    this.tooLong = tooLong;
    this.tracers = List.copyOf(tracers);
    services.forEach(service -> service.getMethods().forEach(this::add));
  }

  static boolean isUnary(ServerMethodDefinition<?, ?> method) {
    return method.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
  }

  private void add(ServerMethodDefinition<?, ?> method) {
    MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
    if (isUnary(method) || descriptor.getFullMethodName().equals(KEEP_ALIVE)) {
      byPath.put(AsciiString.of("/" + descriptor.getFullMethodName()), method);
    }
  }

  @Nullable ServerMethodDefinition<?, ?> at(@Nullable CharSequence path) {
    return byPath.get(path);
  }

  /// Returns why a message with this prefix is refused, or null.
  ///
  /// @param compressed whether the call has named an encoding
  @Nullable Status refusal(int flags, long length, boolean compressed) {
    Status refusal = tooLong.apply(length);
    if (refusal != null || flags == 0 || (flags == 1 && compressed)) {
      return refusal;
    }
    return Status.INTERNAL.withDescription(
        flags == 1
            ? "grpc: compressed flag set with identity or empty encoding"
            : "grpc: received unexpected payload format " + flags);
  }

  ServerStreamTracer tracer(MethodDescriptor<?, ?> method, Metadata headers) {
    String name = method.getFullMethodName();
    return tracers.size() == 1
        ? tracers.getFirst().newServerStreamTracer(name, headers)
        : new CompositeTracer(
            tracers.stream().map(each -> each.newServerStreamTracer(name, headers)).toList());
  }
}
