package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;

/// Sends the outcome of a unary call to its client. An adapter implements it and only moves bytes.
/// The call uses one of the send methods, once. The adapter then calls [CallLifecycle#close] when
/// it has released the response's memory.
public interface UnaryTransport {
  /// Sends the response, which is valid only until this method returns. Runs on the call's event
  /// loop, or on the worker thread of a large read.
  void sendResponse(WireMessage response);

  /// Whether [#sendPaced] holds only a few chunks of a response at a time. Thread-safe.
  default boolean canPace() {
    return false;
  }

  /// Works like [#sendResponse], but runs on a worker thread and may block until the client reads.
  default void sendPaced(WireMessage response) {
    sendResponse(response);
  }

  /// Sends the error. It is also called after writing a response has thrown. Runs on the call's
  /// event loop.
  void sendError(EtcdException error);
}
