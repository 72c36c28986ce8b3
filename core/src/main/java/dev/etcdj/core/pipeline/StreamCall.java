package dev.etcdj.core.pipeline;

import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// The interface through which a [StreamHandler] handles a call that sends a stream of messages.
/// [StreamLifecycle] implements it.
public interface StreamCall extends Call {
  StreamPermit permit();

  /// Asks the transport for `count` more requests. As in gRPC, the transport delivers only as many
  /// requests as the handler has asked for.
  void request(int count);

  /// Sends the response headers, unless they were sent already. Some clients wait for the headers
  /// before they send a request.
  void sendHeaders();

  /// Whether the call is open and the transport's send queue can take a message. If the queue is
  /// full, [StreamHandler#onReady] is called when the queue can take a message again.
  boolean isReady();

  /// The number of times that the server has paused reading this call's connection in order to
  /// serve other connections.
  long readPauses();

  /// Limits the bytes that may wait in this stream's send queue. [#isReady] returns false while the
  /// limit is reached, so the queue exceeds the limit only if the handler sends a large message or
  /// ignores [#isReady].
  void limitQueuedBytes(int bytes);

  void send(WireMessage message);

  /// Sends the next message of `source`, if there is one. The transport may add further messages of
  /// `source` to the same write; see [StreamTransport#sendBatch].
  ///
  /// @return whether `source` may have more messages
  boolean sendNext(MessageSource source);

  /// Ends the call without an error.
  void complete();

  /// Supplies the messages of a stream one at a time.
  interface MessageSource {
    /// Returns the next message, or null if none is available now.
    @Nullable WireMessage poll();

    /// Whether the next message may be sent in the same write as the previous message. It is false
    /// while the source produces large messages, which gain nothing from batching.
    boolean allowsBatching();
  }
}
