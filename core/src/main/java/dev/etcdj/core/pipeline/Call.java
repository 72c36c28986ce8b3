package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// The interface through which an [Operation] handles one call of an RPC, on any transport. Call
/// these methods only on the call's event loop, the [CallExecutor], unless a method's comment says
/// otherwise.
public interface Call extends CallOrigin {
  /// Whether the call has ended. After the end, further messages and errors are dropped.
  boolean hasEnded();

  /// Registers `action` to run once when the call is closed, either because the call has finished
  /// or because the client has left. Actions run in the order in which they were added.
  void onClose(Runnable action);

  /// Ends the call with an error, unless it has ended already. Must be called on the call's event
  /// loop; other threads use [#failed].
  void fail(EtcdException error);

  /// Runs [#fail] on the call's event loop. Thread-safe, so it can also be the failure callback of
  /// an operation that the call waits for, such as a request for the read index.
  void failed(EtcdException error);

  /// Ends a stream with `error`, so that the client resumes the stream on another member. Unlike
  /// [#failed], it first calls [StreamHandler#beforeFailover], where a watch sends a last progress
  /// notification. Thread-safe.
  default void endForFailover(EtcdException error) {
    failed(error);
  }
}
