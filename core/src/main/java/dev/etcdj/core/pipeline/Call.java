package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// A call as its operation sees it, on any transport. Its methods must be called on its event loop,
/// the [CallExecutor], unless they say otherwise.
public interface Call extends CallOrigin {
  /// Whether the call has ended, so that further messages and errors are dropped.
  boolean hasEnded();

  /// Runs `action` once when the call is closed, whether its last byte was sent or its client has
  /// left. Actions run in the order in which they were added.
  void onClose(Runnable action);

  /// Ends the call with an error, unless it has ended already. Other threads than the call's event
  /// loop must use [#failed].
  void fail(EtcdException error);

  /// Runs [#fail] on the call's event loop. Thread-safe, so it also serves as the failure callback
  /// of whatever the call waits for.
  void failed(EtcdException error);

  /// Works like [#failed], for a stream that its client will resume on another member. The stream
  /// may first send its progress; see [StreamHandler#beforeFailover].
  default void endForFailover(EtcdException error) {
    failed(error);
  }
}
