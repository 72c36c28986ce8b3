package dev.etcdj.core.consensus.peer;

import java.util.List;

/// Sends HTTP POST requests to another member's peer port. No method blocks.
///
/// A request arrives at most once, unless it is sent through [#repeatable]. It may still arrive
/// after the call has failed or timed out.
@FunctionalInterface
public interface PeerCalls {
  /// @param peerUrls all URLs of the member; the call uses any one that works
  /// @param timeoutNanos how long the caller waits for the response
  void post(
      List<String> peerUrls,
      String path,
      byte[] body,
      long timeoutNanos,
      ResponseCallback callback);

  /// Returns a variant that may send a request again when the connection breaks. Use it only for
  /// requests that do no harm when they arrive twice or out of order.
  default PeerCalls repeatable() {
    return this;
  }

  /// Returns a variant whose requests wait for a free connection in a separate queue. A backlog in
  /// that queue does not delay the other requests to the same path.
  default PeerCalls inSecondQueue() {
    return this;
  }

  /// Returns a variant that runs `onSent` when a request no longer waits for a connection, so that
  /// the caller can apply backpressure. It may not run for a call that fails. It runs on any
  /// thread, and must not block.
  default PeerCalls whenSent(Runnable onSent) {
    return (peerUrls, path, body, timeoutNanos, callback) -> {
      post(peerUrls, path, body, timeoutNanos, callback);
      onSent.run();
    };
  }

  /// Receives the response to a call. It is called once, on any thread, and must not block.
  @FunctionalInterface
  interface ResponseCallback {
    /// @param status the HTTP status, or 0 if there was no response
    void done(int status, byte[] body);

    /// A [Handler] calls this before it builds a large response. It runs `then` when `bytes` are
    /// reserved, or refuses the request itself. The memory is held until the response is sent.
    default void reserve(long bytes, Runnable then) {
      then.run();
    }
  }

  /// Serves the requests that other members post to one path. Must not block.
  @FunctionalInterface
  interface Handler {
    void serve(byte[] body, ResponseCallback callback);
  }
}
