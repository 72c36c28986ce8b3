package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// A call as its operation sees it, whatever the transport. It lives on its [CallExecutor]; every
/// method must be called there unless it says otherwise.
public interface Call extends CallOrigin {
  /// Whether nothing that is sent from now on reaches anybody.
  boolean hasEnded();

  /// Runs `action` once when the call has ended, in whatever way: its last byte was sent, or the
  /// caller is gone. Several run in their order.
  void onClose(Runnable action);

  /// Ends the call with an error; a call that has ended already stays as it is.
  void fail(EtcdException why);

  /// As [#fail], from any thread.
  void failed(EtcdException why);

  /// As [#failed], for a stream that its client will resume: it may first be told where it stands.
  default void move(EtcdException why) {
    failed(why);
  }
}
