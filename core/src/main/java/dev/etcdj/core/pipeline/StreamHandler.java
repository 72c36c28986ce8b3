package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;

/// What serves one stream. Everything runs on the loop of its call and must not block. What is
/// thrown here ends the call and nothing else.
public interface StreamHandler<Q extends MessageLite> {
  /// A request came in.
  void onRequest(Q request);

  /// The caller sends no more requests.
  void onHalfClose();

  /// There is room for a message again. Called while the transport sends: whoever sends more waits
  /// for a turn of the loop.
  default void onReady() {}

  /// The member is about to end the stream, which its client will resume on another member.
  default void beforeMove() {}

  /// The call has ended: by reply, by error, or because the caller is gone. Called once, and
  /// nothing after it.
  default void onEnd() {}
}
