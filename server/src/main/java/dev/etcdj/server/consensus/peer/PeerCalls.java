package dev.etcdj.server.consensus.peer;

import io.netty.handler.codec.http.HttpHeaderNames;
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

  /// By HTTP, with bodies in protobuf.
  static PeerCalls by(PeerClient client) {
    return new PeerCalls() {
      @Override
      public PeerCalls repeatable() {
        return by(client.repeatable());
      }

      @Override
      public PeerCalls inSecondQueue() {
        return by(client.inSecondQueue());
      }

      @Override
      public void post(
          List<String> peerUrls, String path, byte[] body, long timeoutNanos, Answer answer) {
        client
            .call(
                peerUrls,
                "POST",
                path,
                body,
                headers -> headers.set(HttpHeaderNames.CONTENT_TYPE, PeerServer.PROTOBUF),
                timeoutNanos,
                PeerServer.MAX_ANSWER_BYTES)
            .whenComplete(
                (response, failure) -> {
                  if (failure == null) {
                    answer.done(response.status(), response.body());
                  } else {
                    answer.done(0, new byte[0]);
                  }
                });
      }
    };
  }
}
