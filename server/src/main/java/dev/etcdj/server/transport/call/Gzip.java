package dev.etcdj.server.transport.call;

import io.grpc.Codec;
import io.grpc.Metadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/// gRPC's `gzip` encoding, which is the only one that etcd has.
public enum Gzip implements Codec {
  /// The fastest level, because event loops compress too.
  FAST(Deflater.BEST_SPEED),
  /// Writes the format without making the data smaller, at about the cost of a copy.
  STORED(Deflater.NO_COMPRESSION);

  public static final String NAME = "gzip";

  private static final int BUFFER_BYTES = 4 << 10;
  private static final Metadata.Key<String> ENCODING =
      Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);

  private final int level;

  Gzip(int level) {
    this.level = level;
  }

  /// Whether the call with these request headers is compressed, which holds for both directions.
  public static boolean isUsed(Metadata headers) {
    return NAME.equals(headers.get(ENCODING));
  }

  @Override
  public String getMessageEncoding() {
    return NAME;
  }

  @Override
  public OutputStream compress(OutputStream target) throws IOException {
    return new GZIPOutputStream(target, BUFFER_BYTES) {
      {
        def.setLevel(level);
      }

      @Override
      public void close() throws IOException {
        try {
          super.close();
        } finally {
          // The superclass keeps the native memory if `target` throws an unchecked exception.
          def.end();
        }
      }
    };
  }

  /// Leaves the message compressed: the port inflates it later, when there is memory for it.
  @Override
  public InputStream decompress(InputStream source) {
    return source;
  }
}
