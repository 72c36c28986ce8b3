package dev.etcdj.core.pipeline;

import dev.etcdj.mvcc.watch.WatchStream;

/// The flow control of a watch stream, in addition to its [FlowControl]. It learns whether the
/// client or the member is the slower side, so that a policy can throttle the writers when the
/// member is. The methods run on the call's event loop unless they say otherwise.
public interface WatchFlowControl {
  WatchStream stream();

  /// Called when the stream may have events to send. Thread-safe.
  default void onEvents() {}

  /// Called when the transport can take a message.
  default void onReady() {}

  /// Called when the stream has something to send and the transport's send queue is full.
  default void onSendQueueFull() {}

  /// The maximum size of a round of sending that continues after the send queue is full. Such a
  /// batch lets many messages share one flush.
  default long maxBatchBytes() {
    return 0;
  }

  /// Called after each round of sending.
  ///
  /// @param excessBytes the part of `sentBytes` that was added to a full send queue
  default void onSent(long sentBytes, long excessBytes) {}

  /// How long the client has been unable to take a message; 0 if it can take one. Thread-safe.
  default long stalledNanos() {
    return 0;
  }

  /// Called when the call has ended. The handler closes the [#stream] afterwards.
  default void close() {}
}
