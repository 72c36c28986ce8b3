package dev.etcdj.server.api.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.core.refusal.RefusalReason;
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
  /// Deep enough for the deepest transaction that the operation limit allows.
  static final int MAX_DEPTH = 1_000;

  private MethodDescriptors() {}

  /// @param name service and method
  /// @param example of the request's type, for its parser
  /// @param maxFields a request with more is refused unparsed
  static <Q extends MessageLite> MethodDescriptor<Incoming<Q>, WireMessage> of(
      MethodType type, String name, Q example, long maxFields) {
    // Unknown fields take many times their length in the heap.
    @SuppressWarnings("unchecked") // a message's parser parses its own type
    Parser<Q> parser =
        (Parser<Q>) DiscardUnknownFieldsParser.wrap(((Message) example).getParserForType());
    return MethodDescriptor.<Incoming<Q>, WireMessage>newBuilder(
            new Requests<>(parser, example, maxFields), RESPONSES)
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

  private record Requests<Q extends MessageLite>(Parser<Q> parser, Q example, long maxFields)
      implements MethodDescriptor.Marshaller<Incoming<Q>> {
    @Override
    public InputStream stream(Incoming<Q> value) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    public Incoming<Q> parse(InputStream stream) {
      byte[] bytes = readAll(stream);
      if (FieldCount.exceeds(bytes, example instanceof TxnRequest, maxFields)) {
        return new Incoming<>(example, bytes, RefusalReason.tooManyFields(maxFields));
      }
      // Protobuf aliases only the bytes of a ByteString; from a bare array it copies each value.
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      in.enableAliasing(true);
      in.setRecursionLimit(MAX_DEPTH);
      try {
        Q message = parser.parseFrom(in);
        in.checkLastTagWas(0);
        return new Incoming<>(message, bytes, null);
      } catch (InvalidProtocolBufferException e) {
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
