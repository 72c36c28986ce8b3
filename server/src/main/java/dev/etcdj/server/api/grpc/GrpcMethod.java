package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.pipeline.Operation;
import dev.etcdj.server.api.pipeline.Pipeline;
import dev.etcdj.server.api.pipeline.StreamOperation;
import dev.etcdj.server.api.pipeline.UnaryOperation;
import dev.etcdj.server.transport.grpcnetty.PackedMessages;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;

/// Turns an operation into a gRPC method.
final class GrpcMethod {
  private GrpcMethod() {}

  static ServerMethodDefinition<?, ?> of(
      Pipeline pipeline, Operation<?> operation, PackedMessages.Meter meter) {
    return switch (operation) {
      case UnaryOperation<?> unary -> unary(pipeline, unary);
      case StreamOperation<?> stream -> stream(pipeline, stream, meter);
    };
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> unary(
      Pipeline pipeline, UnaryOperation<Q> operation) {

    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) -> new GrpcUnaryCall<>(pipeline, operation, stream, metadata).begin();
    return ServerMethodDefinition.create(
        MethodDescriptors.of(
            MethodType.UNARY, operation.name(), operation.example(), maxFields(pipeline)),
        handler);
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> stream(
      Pipeline pipeline, StreamOperation<Q> operation, PackedMessages.Meter meter) {

    MethodType type =
        operation.takesOneRequest() ? MethodType.SERVER_STREAMING : MethodType.BIDI_STREAMING;
    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) ->
            new GrpcStreamCall<>(pipeline, operation, stream, metadata, meter).begin();
    return ServerMethodDefinition.create(
        MethodDescriptors.of(type, operation.name(), operation.example(), maxFields(pipeline)),
        handler);
  }

  private static long maxFields(Pipeline pipeline) {
    return pipeline.admission().sizes().requestFields();
  }
}
