package dev.etcdj.server.api.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.wire.RequestParser;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.transport.grpcnetty.WireStream;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Method descriptors with marshallers of our own: requests keep their bytes, responses write
/// themselves.
final class MethodDescriptors {
  private MethodDescriptors() {}

  /// @param name service and method
  /// @param example of the request's type, for its parser
  /// @param maxFields a request with more is refused unparsed
  static <Q extends MessageLite> MethodDescriptor<Incoming<Q>, WireMessage> of(
      MethodType type, String name, Q example, long maxFields) {
    RequestParser<Message> parser = RequestParser.of((Message) example);
    return MethodDescriptor.<Incoming<Q>, WireMessage>newBuilder(
            new Requests<>(parser, example, maxFields, type == MethodType.UNARY), RESPONSES)
        .setType(type)
        .setFullMethodName(name)
        .setSampledToLocalTracing(false)
        .build();
  }

  private static final MethodDescriptor.Marshaller<WireMessage> RESPONSES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(WireMessage value) {
          return new WireStream(value);
        }

        @Override
        public WireMessage parse(InputStream stream) {
          throw new UnsupportedOperationException("a server parses no responses");
        }
      };

  private record Requests<Q extends MessageLite>(
      RequestParser<Message> parser, Q example, long maxFields, boolean unary)
      implements MethodDescriptor.Marshaller<Incoming<Q>> {
    @Override
    public InputStream stream(Incoming<Q> value) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    @SuppressWarnings("unchecked") // The parser returns the type of `example`.
    public Incoming<Q> parse(InputStream stream) {
      byte[] bytes = readAll(stream);
      if (FieldCount.exceeds(bytes, example instanceof TxnRequest, maxFields)) {
        return new Incoming<>(example, bytes, RefusalReason.tooManyFields(maxFields));
      }
      try {
        Message message = parser.parse(bytes);
        if (!unary && message.getSerializedSize() < bytes.length) {
          // A stream counts the size of the message, whose keys would also keep the unknown fields.
          message = parser.parse(message.toByteArray());
        }
        return new Incoming<>((Q) message, bytes, null);
      } catch (IOException e) {
        // The port answers it, with the text that clients know.
        throw new UncheckedIOException(e);
      }
    }
  }

  private static byte[] readAll(InputStream stream) {
    try {
      if (!(stream instanceof KnownLength)) {
        return stream.readAllBytes();
      }
      byte[] bytes = new byte[stream.available()];
      int read = stream.readNBytes(bytes, 0, bytes.length);
      if (read != bytes.length) {
        throw new IOException("message ends after " + read + " of " + bytes.length + " bytes");
      }
      return bytes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
