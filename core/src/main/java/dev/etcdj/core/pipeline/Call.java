package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.proto.status.EtcdException;
import java.util.Optional;
import java.util.function.Consumer;

/// The interface through which an [Operation] handles one call of an RPC, on any transport. Call
/// these methods only on the call's event loop, the [CallExecutor], unless a method's comment says
/// otherwise.
public interface Call extends CallOrigin {
  /// Whether the call has ended. After the end, further messages and errors are dropped.
  boolean hasEnded();

  /// Registers `action` to run once when the call is closed, either because the call has finished
  /// or because the client has left. Actions run in the order in which they were added.
  void onClose(Runnable action);

  /// Returns a callback that passes one outcome on to `callback`, on any thread, and that refers to
  /// nothing once the call is closed. Give it to whoever may make the call wait. The permit of a
  /// call ends when its client leaves, so a queue that still held the call would hold uncounted
  /// memory.
  ///
  /// The call may end while `callback` runs.
  <T> Consumer<T> whileOpen(Consumer<T> callback);

  /// As [#whileOpen], for a wait for the read index.
  default ReadCallback readWhileOpen(ReadCallback callback) {
    Consumer<Optional<EtcdException>> wait =
        whileOpen(
            error -> {
              if (error.isEmpty()) {
                callback.ready();
              } else {
                callback.failed(error.get());
              }
            });
    return ReadCallback.of(wait);
  }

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
