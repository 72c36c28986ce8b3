package dev.etcdj.server.api.gateway;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.http.Route;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// An operation with what its JSON looks like, which its descriptors say.
///
/// @param example of its requests
/// @param answer type of its replies
/// @param maxBytes of a request as a message, as by gRPC (LIM-2)
record GatewayMethod<Q extends MessageLite>(
    Operation<Q> operation, Message example, Descriptor answer, int maxBytes) {
  /// Deeper than any reply to a transaction that the operation limit allows.
  private static final int MAX_DEPTH = 1_000;

  static <Q extends MessageLite> GatewayMethod<Q> of(Operation<Q> operation, int maxBytes) {
    // All messages of the API are generated with their descriptors.
    Message example = (Message) operation.requestPrototype();
    String name = operation.name();
    int dot = name.indexOf('.');
    int slash = name.indexOf('/');
    FileDescriptor file = example.getDescriptorForType().getFile();
    Descriptor answer =
        file.findServiceByName(name.substring(dot + 1, slash))
            .findMethodByName(name.substring(slash + 1))
            .getOutputType();
    return new GatewayMethod<>(operation, example, answer, maxBytes);
  }

  /// Takes a request whose head is there.
  Route.Body open(
      Services services, Route.Exchange exchange, GatewayOrigin origin, GatewayMeter meter) {
    return switch (operation) {
      case UnaryOperation<Q> unary ->
          new GatewayUnaryCall<>(this, unary, services, exchange, origin, meter);
      case StreamOperation<Q> stream ->
          new GatewayStreamCall<>(this, stream, services, exchange, origin, meter);
    };
  }

  /// A buffer for the body of a call.
  JsonBody newBody(Services services) {
    // A third for base64, and room for names and white space.
    return new JsonBody(2 * maxBytes, services.admission().sizes().requestFields());
  }

  /// As [#request]; an empty body is an empty request.
  Q requestOrEmpty(byte @Nullable [] json) {
    return json == null ? operation.requestPrototype() : request(json);
  }

  /// The request that `json` says.
  ///
  /// @throws EtcdException when it says none
  @SuppressWarnings("unchecked") // a message's builder builds its own type
  private Q request(byte[] json) {
    Message message = JsonDecoder.decode(json, example);
    int size = message.getSerializedSize();
    if (size > maxBytes) {
      throw new EtcdException(
          RpcError.Code.RESOURCE_EXHAUSTED,
          "grpc: received message larger than max (%d vs. %d)".formatted(size, maxBytes));
    }
    return (Q) message;
  }

  /// A reply of this method, for printing.
  Message read(WireMessage reply) {
    if (reply instanceof WireMessage.Generated(MessageLite lite)
        && lite instanceof Message message) {
      return message;
    }
    CodedInputStream in = CodedInputStream.newInstance(reply.toByteArray());
    in.enableAliasing(true);
    in.setRecursionLimit(MAX_DEPTH);
    try {
      return DynamicMessage.newBuilder(answer).mergeFrom(in).build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
