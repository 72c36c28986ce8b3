package dev.etcdj.core.pipeline;

import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// A call that sends many messages. What it receives goes to its [StreamHandler].
public interface StreamCall extends Call {
  StreamPermit permit();

  /// Lets `count` more requests come in; none comes unasked.
  void request(int count);

  /// Says that the caller will have an answer, before there is one: some clients wait for that
  /// before they send.
  void open();

  /// Whether there is room for a message. When there is again, the handler is told.
  boolean isReady();

  /// How often the server has paused reading the connection while more requests were waiting.
  long readPauses();

  /// Bounds what waits here for a caller that does not read, beside one message.
  void limitQueuedBytes(int bytes);

  /// Sends a message.
  void send(WireMessage message);

  /// Sends the next message of `source`, and along with it those after it that fit.
  ///
  /// @return whether there may be more
  boolean sendNext(MessageSource source);

  /// Ends the call without an error.
  void complete();

  /// Where messages come from, one by one.
  interface MessageSource {
    /// The next one, or null when there is none now.
    @Nullable WireMessage poll();

    /// Whether more may go along with the message before: false when each is long by itself.
    boolean mayFollow();
  }
}
