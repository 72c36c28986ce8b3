package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// Carries the messages of a streaming call between the server and the client. Each transport, such
/// as gRPC, has an adapter that implements this interface and only moves bytes. The adapter calls
/// [CallLifecycle#close] when the last byte is sent or the client has left.
///
/// All methods run on the call's event loop. For a method without a comment, see the method of the
/// same name in [StreamCall].
public interface StreamTransport {
  void request(int count);

  /// Sends the response headers. Called once, before the first message.
  default void sendHeaders() {}

  boolean isReady();

  default long readPauses() {
    return 0;
  }

  default void limitQueuedBytes(int bytes) {}

  void send(WireMessage message);

  /// Sends `first`. To save writes, the transport may poll more messages from `source` and add them
  /// to the same write, while `source` allows batching and up to the transport's size limit for one
  /// write. A polled message that would exceed the limit goes back to `source` through
  /// [StreamLifecycle.Messages#putBack].
  ///
  /// @return false if polling `source` returned null; true if `source` may have more messages
  default boolean sendBatch(WireMessage first, StreamLifecycle.Messages source) {
    send(first);
    return true;
  }

  /// Sends the final status, which ends the stream.
  ///
  /// @param error null for success
  void sendStatus(@Nullable EtcdException error);
}
