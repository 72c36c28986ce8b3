package dev.etcdj.core.pipeline;

import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// A call that sends a stream of messages, as its [StreamHandler] sees it. [StreamLifecycle]
/// implements it.
public interface StreamCall extends Call {
  StreamPermit permit();

  /// Asks the transport for `count` more requests. As in gRPC, no request is delivered without
  /// this.
  void request(int count);

  /// Sends the response headers, unless they were sent already. Some clients wait for the headers
  /// before they send a request.
  void sendHeaders();

  /// Whether the transport's send queue can take a message. If not, [StreamHandler#onReady] is
  /// called when it can again.
  boolean isReady();

  /// How often the server has paused reading the connection while more requests were waiting.
  long readPauses();

  /// Limits the send queue for a client that does not read. One message may exceed the limit.
  void limitQueuedBytes(int bytes);

  void send(WireMessage message);

  /// Sends the next message of `source`, and in the same write the following messages that fit.
  ///
  /// @return whether `source` may have more messages
  boolean sendNext(MessageSource source);

  /// Ends the call without an error.
  void complete();

  /// Supplies the messages of a stream one at a time.
  interface MessageSource {
    /// Returns the next message, or null if none is available now.
    @Nullable WireMessage poll();

    /// Whether more messages may share a write with the previous one. It is false if each message
    /// is large by itself.
    boolean allowsBatching();
  }
}
