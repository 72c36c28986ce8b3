package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;

/// Serves one stream. All methods run on the call's event loop and must not block. An exception
/// from a method ends only this call.
public interface StreamHandler<Q extends MessageLite> {
  /// Called for each request, after the handler has asked for it with [StreamCall#request].
  void onRequest(Q request);

  /// Called when the client has sent its last request.
  void onHalfClose();

  /// Called when the stream can send again, because the send queue has drained or memory has become
  /// available. The transport may call this in the middle of a flush, so the handler must not send
  /// here. It must queue a task that sends.
  default void onReady() {}

  /// Lets the handler send its last messages before [Call#endForFailover] ends the stream. That
  /// happens when this member has lost the leader or is shedding its clients. This method is not
  /// called at shutdown.
  default void beforeFailover() {}

  /// Called once when the call has completed or failed, or its client has left. No other method is
  /// called afterwards.
  default void onEnd() {}
}
