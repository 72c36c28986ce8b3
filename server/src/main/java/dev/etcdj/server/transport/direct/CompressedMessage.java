package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.call.Gzip;
import io.grpc.Drainable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// A response in gzip format that knows its length, which gRPC sends before the message.
///
/// A long response is compressed twice, first only to measure it, so that it is never held whole.
/// It can only be drained. One thread at a time may use it.
final class CompressedMessage extends InputStream implements Drainable {
  /// Output up to this length is kept from the first pass.
  private static final int KEPT_BYTES = 128 << 10;

  private final Supplier<InputStream> message;
  private final Gzip gzip;
  private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
  private int length;

  /// @param message gives the same [Drainable] bytes each time
  /// @param cancelled stops the first pass with an `EtcdException`
  CompressedMessage(Supplier<InputStream> message, Gzip gzip, BooleanSupplier cancelled)
      throws IOException {
    this.message = message;
    this.gzip = gzip;
    compressTo(
        new OutputStream() {
          @Override
          public void write(int one) {
            write(new byte[] {(byte) one}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int count) {
            length = Math.addExact(length, count);
            if (length <= KEPT_BYTES) {
              kept.write(bytes, from, count);
            } else if (cancelled.getAsBoolean()) {
              throw new EtcdException(RpcError.Code.UNAVAILABLE, "the client is gone");
            }
          }
        });
  }

  private void compressTo(OutputStream target) throws IOException {
    try (InputStream plain = message.get();
        OutputStream out = gzip.compress(target)) {
      ((Drainable) plain).drainTo(out);
    }
  }

  @Override
  public int available() {
    return length;
  }

  @Override
  public int drainTo(OutputStream target) throws IOException {
    if (length <= KEPT_BYTES) {
      kept.writeTo(target);
    } else {
      compressTo(target);
    }
    return length;
  }

  @Override
  public int read() {
    throw new UnsupportedOperationException("a compressed response can only be drained");
  }

  @Override
  public int read(byte[] into, int offset, int count) {
    return read();
  }
}
