package dev.etcdj.server.direct;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerMethodDefinition;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The headers of an ordinary call. Source: gRPC over HTTP/2, "Requests".
///
/// @param timeoutNanos [#NO_TIMEOUT] when the client waits for ever
record RequestHead(
    ServerMethodDefinition<?, ?> method,
    Http2Headers headers,
    Metadata metadata,
    long timeoutNanos) {
  static final long NO_TIMEOUT = Long.MAX_VALUE;

  private static final int MAX_BYTES = 4 << 10;
  private static final int MAX_TIMEOUT_DIGITS = 8;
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
    long timeoutNanos = NO_TIMEOUT;
    for (Map.Entry<CharSequence, CharSequence> header : headers) {
      AsciiString name = AsciiString.of(header.getKey());
      AsciiString value = AsciiString.of(header.getValue());
      bytes += name.length() + value.length();
      switch (name.toString()) {
        case ":path", ":method", ":scheme", ":authority", "te" -> {}
        case "content-type" -> isGrpc = GRPC.equals(value);
        case "grpc-timeout" -> timeoutNanos = nanos(value);
        case "grpc-encoding", "connection", "host" -> {
          return null;
        }
        default -> {
          if (name.toString().endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
            return null;
          }
          pairs[filled++] = name.toByteArray();
          pairs[filled++] = value.toByteArray();
        }
      }
    }
    boolean timely = timeoutNanos == NO_TIMEOUT || (timeoutNanos > 0 && isUnary(method));
    return isGrpc && timely && bytes <= MAX_BYTES
        ? new RequestHead(
            method, headers, InternalMetadata.newMetadata(filled / 2, pairs), timeoutNanos)
        : null;
  }

  boolean isUnary() {
    return isUnary(method);
  }

  static boolean isUnary(ServerMethodDefinition<?, ?> method) {
    return method.getMethodDescriptor().getType() == MethodType.UNARY;
  }

  /// Digits and a unit; 0 for anything else.
  private static long nanos(AsciiString timeout) {
    int digits = timeout.length() - 1;
    if (digits < 1 || digits > MAX_TIMEOUT_DIGITS) {
      return 0;
    }
    long count = 0;
    for (int at = 0; at < digits; at++) {
      int digit = timeout.byteAt(at) - '0';
      if (digit < 0 || digit > 9) {
        return 0;
      }
      count = 10 * count + digit;
    }
    return switch (timeout.charAt(digits)) {
      case 'n' -> count;
      case 'u' -> TimeUnit.MICROSECONDS.toNanos(count);
      case 'm' -> TimeUnit.MILLISECONDS.toNanos(count);
      case 'S' -> TimeUnit.SECONDS.toNanos(count);
      case 'M' -> TimeUnit.MINUTES.toNanos(count);
      case 'H' -> TimeUnit.HOURS.toNanos(count);
      default -> 0;
    };
  }
}
