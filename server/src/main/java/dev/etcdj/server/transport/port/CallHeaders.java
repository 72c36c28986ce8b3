package dev.etcdj.server.transport.port;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.text.GoQuotes;
import dev.etcdj.server.transport.call.Gzip;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/// Checks the headers of each gRPC call before it begins, with grpc-go's codes and texts. So the
/// fast path and grpc-java's server accept the same calls.
@OwnedBy("event-loop")
final class CallHeaders extends Http2FrameListenerDecorator {
  private static final AsciiString GRPC = AsciiString.of("application/grpc");
  private static final AsciiString GZIP = AsciiString.of(Gzip.NAME);
  private static final AsciiString ENCODING = AsciiString.of("grpc-encoding");

  /// An error quotes this much of a header, so that it stays within the client's limit on headers.
  private static final int MAX_QUOTED_CHARS = 200;

  private final GrpcCodec codec;
  private int lastStreamId;

  private CallHeaders(GrpcCodec codec) {
    super(codec.handler().decoder().frameListener());
    this.codec = codec;
  }

  /// Call it before the first frame of a connection, and after the listeners that begin calls.
  static void install(GrpcCodec codec) {
    codec.handler().decoder().frameListener(new CallHeaders(codec));
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean ends)
      throws Http2Exception {
    if (id <= lastStreamId) {
      // An exception would make Netty's frame reader fail the connection at the next frame.
      codec.abort(
          ctx,
          codec.handler().connection().stream(id),
          Http2Error.PROTOCOL_ERROR,
          Status.INTERNAL.withDescription("a request has no trailers"));
      return;
    }
    lastStreamId = id;
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    if (!isGrpc(type)) {
      String text = "invalid gRPC request content-type " + quote(type);
      codec.refuse(ctx, id, 415, Status.INVALID_ARGUMENT.withDescription(text));
    } else if (!AsciiString.contentEquals(HttpMethod.POST.asciiName(), headers.method())) {
      String text =
          "Received a HEADERS frame with :method %s which should be POST"
              .formatted(quote(headers.method()));
      codec.refuse(ctx, id, 405, Status.INTERNAL.withDescription(text));
    } else if (!negotiateEncoding(headers)) {
      String text =
          "grpc: Decompressor is not installed for grpc-encoding " + quote(headers.get(ENCODING));
      codec.refuse(ctx, id, 200, Status.UNIMPLEMENTED.withDescription(text));
    } else {
      listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
    }
  }

  /// Whether a content type begins with `application/grpc`, so that no HTTP route serves it.
  static boolean hasGrpcPrefix(@Nullable CharSequence type) {
    return AsciiString.contentEquals(GRPC, type)
        || AsciiString.regionMatchesAscii(type, true, 0, GRPC, 0, GRPC.length());
  }

  private static boolean isGrpc(@Nullable CharSequence type) {
    return type != null
        && hasGrpcPrefix(type)
        && (type.length() == GRPC.length() || "+;".indexOf(type.charAt(GRPC.length())) >= 0);
  }

  /// Leaves the encoding in the headers only if it is gzip.
  ///
  /// @return false if the encoding is unknown
  private static boolean negotiateEncoding(Http2Headers headers) {
    CharSequence encoding = headers.get(ENCODING);
    if (encoding == null) {
      return true;
    }
    boolean gzip = GZIP.contentEquals(encoding);
    if (!gzip && !encoding.isEmpty() && !"identity".contentEquals(encoding)) {
      return false;
    }
    headers.remove(ENCODING);
    if (gzip) {
      headers.add(ENCODING, GZIP);
    }
    return true;
  }

  /// Quotes the value of a header as Go does.
  static String quote(@Nullable CharSequence value) {
    AsciiString text = AsciiString.of(value == null ? "" : value);
    return GoQuotes.quote(
        ByteString.copyFrom(text.toByteArray(0, Math.min(text.length(), MAX_QUOTED_CHARS))));
  }
}
