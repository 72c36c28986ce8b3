package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;

/// The way back to the client of a unary call. An adapter implements it and only moves bytes. One
/// of the methods is called, once; then the adapter calls [CallLifecycle#close] when it holds
/// nothing of the response any more.
public interface UnaryTransport {
  /// Sends the response, which is valid during this call only. On the call's loop, or on the thread
  /// of a large read.
  void sendResponse(WireMessage response);

  /// Whether [#sendPaced] holds only a few pieces of a response at a time. Any thread.
  default boolean canPace() {
    return false;
  }

  /// As [#sendResponse], on a thread that may wait for the client.
  default void sendPaced(WireMessage response) {
    sendResponse(response);
  }

  /// Sends the error, also after a response whose writing has thrown. On the call's loop.
  void sendError(EtcdException error);
}
