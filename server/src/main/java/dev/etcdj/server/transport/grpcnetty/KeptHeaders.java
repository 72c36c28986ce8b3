package dev.etcdj.server.transport.grpcnetty;

import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;

/// Selects the request headers that a gRPC call keeps: one value of each header that the server
/// reads. A client may send a megabyte of others, and a call may stay open for days.
///
/// A header that a service or a tracer reads must be named in [#select].
public final class KeptHeaders {
  /// A longer value counts as empty, and a longer path is cut. Only a token may have any length,
  /// because it may contain a user's name; the call's permit counts it.
  public static final int MAX_VALUE_BYTES = 512;

  private static final int MAX_HEADERS = 8;
  private static final AsciiString GRPC = AsciiString.of("application/grpc");
  private static final AsciiString ACCEPT_ENCODING = AsciiString.of("grpc-accept-encoding");

  private final byte[][] pairs = new byte[2 * MAX_HEADERS][];
  private int filled;

  private KeptHeaders() {}

  /// Returns the metadata of a call on the fast path.
  public static Metadata metadata(Http2Headers received) {
    KeptHeaders kept = select(received);
    return RawMetadata.of(kept.filled / 2, kept.pairs);
  }

  /// Returns the headers for grpc-java's server, which keeps all that it is given. The port has
  /// checked the method and the content type.
  public static Http2Headers forLibrary(Http2Headers received) {
    Http2Headers headers =
        new DefaultHttp2Headers(false)
            .method(HttpMethod.POST.asciiName())
            .add(HttpHeaderNames.CONTENT_TYPE, GRPC)
            .add(HttpHeaderNames.TE, HttpHeaderValues.TRAILERS)
            // grpc-go responds in the request's encoding; grpc-java only if the client lists it.
            .add(ACCEPT_ENCODING, HttpHeaderValues.GZIP);
    CharSequence path = received.path();
    if (path != null) {
      headers.path(new AsciiString(path, 0, Math.min(path.length(), MAX_VALUE_BYTES)));
    }
    KeptHeaders kept = select(received);
    for (int at = 0; at < kept.filled; at += 2) {
      headers.add(
          new AsciiString(kept.pairs[at], false), new AsciiString(kept.pairs[at + 1], false));
    }
    return headers;
  }

  private static KeptHeaders select(Http2Headers received) {
    KeptHeaders kept = new KeptHeaders();
    for (Map.Entry<CharSequence, CharSequence> header : received) {
      String name = header.getKey().toString();
      CharSequence value = header.getValue();
      switch (name) {
        // Of several tokens the first counts (AUTH-40), and of other values the last.
        case "token", "authorization" -> kept.put(name, AsciiString.of(value).toByteArray(), false);
        case "hasleader",
            "client-api-version",
            "etcdj-inspect",
            "grpc-encoding",
            "traceparent",
            "tracestate" ->
            kept.put(name, bounded(value), true);
        default -> {}
      }
    }
    return kept;
  }

  /// Returns the bytes that a call keeps of a value that is no token.
  public static byte[] bounded(CharSequence value) {
    return AsciiString.of(value.length() > MAX_VALUE_BYTES ? "" : value).toByteArray();
  }

  private void put(String name, byte[] value, boolean replaces) {
    byte[] key = name.getBytes(StandardCharsets.ISO_8859_1);
    int at = 0;
    while (at < filled && !Arrays.equals(pairs[at], key)) {
      at += 2;
    }
    if (at == filled || replaces) {
      pairs[at] = key;
      pairs[at + 1] = value;
      filled = Math.max(filled, at + 2);
    }
  }
}
