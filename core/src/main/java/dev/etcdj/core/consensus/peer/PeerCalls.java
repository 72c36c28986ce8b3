package dev.etcdj.core.consensus.peer;

import java.util.List;

/// Posts to another member's peer port. Never blocks.
///
/// A request arrives at most once, possibly after the call has failed or timed out.
@FunctionalInterface
public interface PeerCalls {
  /// @param peerUrls all URLs of the member; any that works is used
  /// @param timeoutNanos after which the answer no longer matters
  void post(List<String> peerUrls, String path, byte[] body, long timeoutNanos, Answer answer);

  /// Returns calls for requests that do no harm when they arrive twice or out of order. Such a
  /// request may be sent again when its connection breaks.
  default PeerCalls repeatable() {
    return this;
  }

  /// Returns calls that wait for a connection in a second queue, so that a backlog of them does not
  /// delay other calls of the same path.
  default PeerCalls inSecondQueue() {
    return this;
  }

  /// Receives the one answer, on any thread. Must not block.
  @FunctionalInterface
  interface Answer {
    /// @param status HTTP status, 0 when there was no answer
    void done(int status, byte[] body);
  }

  /// Serves the requests that other members post to one path. Must not block.
  @FunctionalInterface
  interface Handler {
    void serve(byte[] body, Answer answer);
  }
}
