package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;

/// Serves one stream. All methods run on the call's event loop and must not block. An exception
/// from a method ends only this call.
public interface StreamHandler<Q extends MessageLite> {
  /// Called for each request, after the handler has asked for it with [StreamCall#request].
  void onRequest(Q request);

  /// Called when the client has sent its last request.
  void onHalfClose();

  /// Called when the stream can take a message again. The transport calls this in the middle of a
  /// flush, so a handler must queue a task to send more.
  default void onReady() {}

  /// Called before the member ends a stream that its client will resume on another member.
  default void beforeFailover() {}

  /// Called once when the call has completed or failed, or its client has left. No other method is
  /// called afterwards.
  default void onEnd() {}
}
