package dev.etcdj.server.transport.grpcnetty;

import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;

/// Converts between gRPC's metadata and the bytes of HTTP/2 headers, without decoding text.
public final class RawMetadata {
  private static final InternalMetadata.TrustedAsciiMarshaller<byte[]> BYTES =
      new InternalMetadata.TrustedAsciiMarshaller<>() {
        @Override
        public byte[] toAsciiString(byte[] value) {
          return value;
        }

        @Override
        public byte[] parseAsciiString(byte[] serialized) {
          return serialized;
        }
      };

  private RawMetadata() {}

  /// A key whose values are the bytes that the client sent.
  public static Metadata.Key<byte[]> key(String name) {
    return InternalMetadata.keyOf(name, BYTES);
  }

  /// Metadata of the first `count` pairs of `namesAndValues`, which is not copied.
  public static Metadata of(int count, byte[][] namesAndValues) {
    return InternalMetadata.newMetadata(count, namesAndValues);
  }

  /// The trailers that carry `status`, with its description percent-encoded.
  public static Http2Headers trailers(Status status) {
    Metadata metadata = new Metadata();
    metadata.put(InternalStatus.CODE_KEY, status);
    if (status.getDescription() != null) {
      metadata.put(InternalStatus.MESSAGE_KEY, status.getDescription());
    }
    byte[][] pairs = InternalMetadata.serialize(metadata);
    Http2Headers trailers = new DefaultHttp2Headers(false);
    for (int at = 0; at < pairs.length; at += 2) {
      trailers.add(new AsciiString(pairs[at], false), new AsciiString(pairs[at + 1], false));
    }
    return trailers;
  }
}
