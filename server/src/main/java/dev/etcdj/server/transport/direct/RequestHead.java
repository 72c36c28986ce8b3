package dev.etcdj.server.transport.direct;

import dev.etcdj.server.transport.grpcnetty.RawMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerMethodDefinition;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The headers of an ordinary call. Source: gRPC over HTTP/2, "Requests".
record RequestHead(ServerMethodDefinition<?, ?> method, Http2Headers headers, Metadata metadata) {

  private static final int MAX_BYTES = 4 << 10;

  private static final AsciiString POST = AsciiString.of("POST");
  private static final AsciiString GRPC = AsciiString.of("application/grpc");

  /// Null for whatever is unusual: gRPC's server knows what to make of that.
  static @Nullable RequestHead of(DirectMethods methods, Http2Headers headers) {
    ServerMethodDefinition<?, ?> method = methods.at(headers.path());
    if (method == null || !POST.equals(headers.method())) {
      return null;
    }
    byte[][] pairs = new byte[2 * headers.size()][];
    int filled = 0;
    int bytes = 0;
    boolean isGrpc = false;

    for (Map.Entry<CharSequence, CharSequence> header : headers) {
      String name = header.getKey().toString();
      AsciiString value = AsciiString.of(header.getValue());
      bytes += name.length() + value.length();
      switch (name) {
        case ":path", ":method", ":scheme", ":authority", "te" -> {}
        // Clients send these with every call, and no handler reads them.
        case "user-agent", "grpc-accept-encoding" -> {}
        case "content-type" -> isGrpc = GRPC.equals(value);
        // The port has removed a timeout unless it is malformed.
        case "grpc-timeout", "grpc-encoding", "connection", "host" -> {
          return null;
        }
        default -> {
          if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
            return null;
          }
          pairs[filled++] = name.getBytes(StandardCharsets.ISO_8859_1);
          pairs[filled++] = value.toByteArray();
        }
      }
    }
    return isGrpc && bytes <= MAX_BYTES
        ? new RequestHead(method, headers, RawMetadata.of(filled / 2, pairs))
        : null;
  }

  boolean isUnary() {
    return isUnary(method);
  }

  static boolean isUnary(ServerMethodDefinition<?, ?> method) {
    return method.getMethodDescriptor().getType() == MethodType.UNARY;
  }
}
