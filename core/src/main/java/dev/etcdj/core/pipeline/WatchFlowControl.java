package dev.etcdj.core.pipeline;

import dev.etcdj.mvcc.watch.WatchStream;

/// The flow control of a watch stream, in addition to its [FlowControl]. It learns whether the
/// client or the member is the slower side, so that a policy can throttle the writers when the
/// member is. The methods run on the call's event loop unless they say otherwise.
public interface WatchFlowControl {
  WatchStream stream();

  /// The stream may have events to send. Any thread.
  default void onEvents() {}

  /// The transport can take a message.
  default void onReady() {}

  /// The stream has something to send, and the transport's send queue is full.
  default void onSendQueueFull() {}

  /// How many bytes one round of sending may take if it goes on after the send queue is full. Such
  /// a batch lets many messages share one flush.
  default long maxBatchBytes() {
    return 0;
  }

  /// A round of sending has ended.
  ///
  /// @param excessBytes the part of `sentBytes` that was added to a full send queue
  default void onSent(long sentBytes, long excessBytes) {}

  /// For how long the client has been unable to take a message; 0 if it can. Any thread.
  default long stalledNanos() {
    return 0;
  }

  /// The call has ended. The caller closes the [#stream] afterwards.
  default void close() {}
}
