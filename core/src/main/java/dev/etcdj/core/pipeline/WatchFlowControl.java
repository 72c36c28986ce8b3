package dev.etcdj.core.pipeline;

import dev.etcdj.mvcc.watch.WatchStream;

/// The flow control that a watch stream has in addition to its [FlowControl]. The server's
/// `WatchAdmission` implements it.
///
/// The stream's handler reports here when the send queue fills and drains. From that, the policy
/// learns whether the client or this member is too slow when watchers fall behind. The policy
/// throttles writes if the member is too slow. The methods run on the call's event loop unless
/// their comment says otherwise.
public interface WatchFlowControl {
  WatchStream stream();

  /// Called when the stream may have events to send. Thread-safe.
  default void onEvents() {}

  /// Called when the transport can take a message.
  default void onReady() {}

  /// Called when the stream has something to send and the transport's send queue is full.
  default void onSendQueueFull() {}

  /// Returns how many bytes the handler may send in one round of the stream's pending messages,
  /// even if the send queue becomes full. Sending past a full queue lets many messages go out in
  /// one flush. With 0, the handler stops as soon as the queue is full.
  default long maxBatchBytes() {
    return 0;
  }

  /// Called after each round in which the handler sends the stream's pending messages.
  ///
  /// @param sentBytes the total size of the messages sent in the round
  /// @param excessBytes the part of `sentBytes` that was added after the send queue was full
  default void onSent(long sentBytes, long excessBytes) {}

  /// How long the stream has been unable to send, usually because the client is not reading; 0 if
  /// the stream can send. Thread-safe.
  default long stalledNanos() {
    return 0;
  }

  /// Called when the call has ended. The handler closes the [#stream] afterwards.
  default void close() {}
}
