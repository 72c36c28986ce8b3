package dev.etcdj.server.api.service;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.statemachine.wire.WireMessage;

/// The way back to the client of a unary call. An adapter implements it and only moves bytes. One
/// of the methods is called, once; then the adapter calls [CallLifecycle#close] when it holds
/// nothing of the response any more.
public interface UnaryTransport {
  /// Sends the response, which is valid during this call only. On the call's loop, or on the thread
  /// of a large read.
  void sendResponse(WireMessage response);

  /// Sends the error. On the call's loop.
  void sendError(EtcdException error);
}
