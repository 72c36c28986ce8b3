package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;

/// Sends the response or the error of a unary call to the client. Each transport, such as gRPC, has
/// an adapter that implements this interface and only moves bytes. A call uses one of the send
/// methods, once; only if sending the response throws does [#sendError] follow. The adapter calls
/// [CallLifecycle#close] after it has released the response's memory.
public interface UnaryTransport {
  /// Sends the response. `response` is valid only until this method returns. Runs on the call's
  /// event loop, or on the worker thread of a large read.
  void sendResponse(WireMessage response);

  /// Whether [#sendPaced] sends a response only as fast as the client reads, so that only a few
  /// chunks of the response are in memory at a time. Thread-safe.
  default boolean canPace() {
    return false;
  }

  /// Works like [#sendResponse], but runs on a worker thread and may block until the client reads.
  default void sendPaced(WireMessage response) {
    sendResponse(response);
  }

  /// Sends an error instead of a response. This method is also called if [#sendResponse] or
  /// [#sendPaced] has thrown. Runs on the call's event loop.
  void sendError(EtcdException error);
}
