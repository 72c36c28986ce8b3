package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.grpcnetty.PackedMessages;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;

/// Turns an operation into a gRPC method.
final class GrpcMethod {
  private GrpcMethod() {}

  static ServerMethodDefinition<?, ?> of(
      Services services, Operation<?> operation, PackedMessages.Meter meter) {
    return switch (operation) {
      case UnaryOperation<?> unary -> unary(services, unary);
      case StreamOperation<?> stream -> stream(services, stream, meter);
    };
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> unary(
      Services services, UnaryOperation<Q> operation) {

    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) ->
            new GrpcUnaryCall<>(services.pipeline(), operation, stream, metadata).begin();
    return ServerMethodDefinition.create(
        MethodDescriptors.of(
            MethodType.UNARY, operation.name(), operation.requestPrototype(), maxFields(services)),
        handler);
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> stream(
      Services services, StreamOperation<Q> operation, PackedMessages.Meter meter) {

    MethodType type =
        operation.takesOneRequest() ? MethodType.SERVER_STREAMING : MethodType.BIDI_STREAMING;
    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) ->
            new GrpcStreamCall<>(services.pipeline(), operation, stream, metadata, meter).begin();
    return ServerMethodDefinition.create(
        MethodDescriptors.of(
            type, operation.name(), operation.requestPrototype(), maxFields(services)),
        handler);
  }

  private static long maxFields(Services services) {
    return services.admission().sizes().requestFields();
  }
}
