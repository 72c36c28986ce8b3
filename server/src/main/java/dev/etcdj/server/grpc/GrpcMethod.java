package dev.etcdj.server.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.service.Operation;
import dev.etcdj.server.service.Pipeline;
import dev.etcdj.server.service.StreamOperation;
import dev.etcdj.server.service.UnaryOperation;
import dev.etcdj.server.wire.WireMessage;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;

/// An operation as a method of gRPC: makes a call of each stream that the pipeline admits.
///
/// @param pipeline that its calls go through
/// @param operation that serves them
record GrpcMethod<Q extends MessageLite, O extends Operation<Q>>(Pipeline pipeline, O operation) {
  static ServerMethodDefinition<?, ?> of(
      Pipeline pipeline, Operation<?> operation, PackedMessages.Meter meter) {
    return switch (operation) {
      case UnaryOperation<?> unary -> unary(pipeline, unary);
      case StreamOperation<?> stream -> stream(pipeline, stream, meter);
    };
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> unary(
      Pipeline pipeline, UnaryOperation<Q> operation) {
    GrpcMethod<Q, UnaryOperation<Q>> method = new GrpcMethod<>(pipeline, operation);
    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) -> {
          GrpcUnaryCall<Q> call = new GrpcUnaryCall<>(method, stream, metadata);
          EtcdException refusal = pipeline.admit(operation, call);
          if (refusal != null) {
            call.fail(refusal);
          } else {
            // Two, so that a second message is seen and refused.
            stream.request(2);
          }
          return call;
        };
    return ServerMethodDefinition.create(
        MethodDescriptors.of(MethodType.UNARY, operation.name(), operation.example()), handler);
  }

  private static <Q extends MessageLite> ServerMethodDefinition<Incoming<Q>, WireMessage> stream(
      Pipeline pipeline, StreamOperation<Q> operation, PackedMessages.Meter meter) {
    GrpcMethod<Q, StreamOperation<Q>> method = new GrpcMethod<>(pipeline, operation);
    MethodType type =
        operation.takesOneRequest() ? MethodType.SERVER_STREAMING : MethodType.BIDI_STREAMING;
    ServerCallHandler<Incoming<Q>, WireMessage> handler =
        (stream, metadata) -> {
          GrpcStreamCall<Q> call = new GrpcStreamCall<>(method, stream, metadata, meter);
          EtcdException refusal = pipeline.admit(operation, call);
          if (refusal != null) {
            call.fail(refusal);
          } else {
            call.begin();
          }
          return call;
        };
    return ServerMethodDefinition.create(
        MethodDescriptors.of(type, operation.name(), operation.example()), handler);
  }

  /// Whose turn it is among those who share a connection.
  static Object connection(ServerCall<?, ?> call) {
    Object remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return remote == null ? call : remote;
  }
}
