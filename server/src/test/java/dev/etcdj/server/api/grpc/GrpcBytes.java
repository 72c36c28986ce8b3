package dev.etcdj.server.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.transport.grpcnetty.WireStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/// The two ways in which gRPC takes the bytes of a message.
public final class GrpcBytes {
  private GrpcBytes() {}

  /// As the transport takes them: written into its buffers.
  public static byte[] drain(WireMessage message) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (WireStream stream = new WireStream(message)) {
      assertEquals(message.serializedSize(), stream.available());
      assertEquals(message.serializedSize(), stream.drainTo(out));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    assertEquals(message.serializedSize(), out.size());
    return out.toByteArray();
  }

  /// As a stream that is read.
  public static byte[] read(WireMessage message) {
    try (WireStream stream = new WireStream(message)) {
      return stream.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
