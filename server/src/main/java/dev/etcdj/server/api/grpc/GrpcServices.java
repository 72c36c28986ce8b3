package dev.etcdj.server.api.grpc;

import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.grpcnetty.PackedMessages;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// What the pipeline serves, as gRPC services, with health and reflection. Serve them with a direct
/// executor: nothing blocks. What is not in them is answered UNIMPLEMENTED.
public final class GrpcServices {
  private final Services services;
  private final LibraryCalls libraryCalls;
  private final List<ServerServiceDefinition> definitions = new ArrayList<>();

  /// @param meter told of messages that gRPC's own counting misses
  public GrpcServices(Services services, GrpcHealth health, PackedMessages.Meter meter) {
    this.services = services;
    this.libraryCalls = new LibraryCalls(services.admission());
    Map<String, List<Operation<?>>> byService = new LinkedHashMap<>();
    for (Operation<?> operation : services.operations().all()) {
      String service = operation.name().substring(0, operation.name().indexOf('/'));
      byService.computeIfAbsent(service, _ -> new ArrayList<>()).add(operation);
    }
    byService.forEach((name, operations) -> definitions.add(service(name, operations, meter)));
    definitions.add(
        ServerInterceptors.intercept(ProtoReflectionServiceV1.newInstance(), libraryCalls));
    definitions.add(health.definition(libraryCalls));
  }

  private ServerServiceDefinition service(
      String name, List<Operation<?>> operations, PackedMessages.Meter meter) {
    List<? extends ServerMethodDefinition<?, ?>> methods =
        operations.stream().map(operation -> GrpcMethod.of(services, operation, meter)).toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(name)
            .setSchemaDescriptor(new ServiceSchema(operations.getFirst()));
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(service::addMethod);
    return service.build();
  }

  public List<ServerServiceDefinition> definitions() {
    return definitions;
  }

  /// Ends the streams that would never end by themselves. Any thread.
  public void drain() {
    services.pipeline().drain();
    libraryCalls.drain();
  }
}
