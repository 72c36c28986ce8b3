package dev.etcdj.client.transport.http2;

import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Puts gRPC's messages together: each has a prefix of 5 bytes, whether it is compressed and its
/// length, and comes in any number of pieces.
final class MessageAssembler {
  private static final int PREFIX_BYTES = 5;

  private final int limit;
  private final Consumer<byte[]> messages;
  private final ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES);
  private @Nullable ByteBuffer message;

  /// @param limit bytes of a message
  /// @param messages receives them in order
  MessageAssembler(int limit, Consumer<byte[]> messages) {
    this.limit = limit;
    this.messages = messages;
  }

  /// @return why it cannot go on; null: it can
  @Nullable Status add(byte[] piece) {
    ByteBuffer rest = ByteBuffer.wrap(piece);
    while (rest.hasRemaining()) {
      ByteBuffer room = message == null ? prefix : message;
      int bytes = Math.min(rest.remaining(), room.remaining());
      room.put(rest.slice(rest.position(), bytes));
      rest.position(rest.position() + bytes);
      if (message == null && !prefix.hasRemaining()) {
        Status refusal = begin();
        if (refusal != null) {
          return refusal;
        }
      }
      ByteBuffer whole = message;
      if (whole != null && !whole.hasRemaining()) {
        message = null;
        messages.accept(whole.array());
      }
    }
    return null;
  }

  private @Nullable Status begin() {
    prefix.flip();
    boolean compressed = prefix.get() != 0;
    int length = prefix.getInt();
    prefix.clear();
    if (compressed) {
      return Status.INTERNAL.withDescription(
          "the message is compressed, but no compression was requested");
    }
    if (length < 0 || length > limit) {
      return Status.RESOURCE_EXHAUSTED.withDescription(
          "gRPC message exceeds maximum size %d: %d"
              .formatted(limit, Integer.toUnsignedLong(length)));
    }
    message = ByteBuffer.allocate(length);
    return null;
  }
}
