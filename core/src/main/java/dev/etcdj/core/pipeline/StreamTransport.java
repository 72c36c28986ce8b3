package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// The connection of a streaming call to its client. An adapter implements it and only moves bytes.
/// It calls [CallLifecycle#close] when the last byte is sent or the client has left. All methods
/// run on the call's event loop. [StreamCall] documents the methods that have the same name there.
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

  /// Sends `first`, and in the same write the following messages of `source` that fit.
  ///
  /// @return false if `source` had no more messages
  default boolean sendBatch(WireMessage first, StreamLifecycle.Messages source) {
    send(first);
    return true;
  }

  /// Ends the stream.
  ///
  /// @param error null for success
  void sendStatus(@Nullable EtcdException error);
}
