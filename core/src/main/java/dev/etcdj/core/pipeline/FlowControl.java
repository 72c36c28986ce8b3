package dev.etcdj.core.pipeline;

/// Limits the memory that one stream uses for responses that its client has not read yet. The
/// server's `StreamMessages` implements it. All methods run on the call's event loop.
public interface FlowControl {
  /// Reserves memory for a message that is about to be built.
  ///
  /// @return false if no memory is available. The stream's handler must then drop the data that it
  ///     has read for the message. [StreamHandler#onReady] is called when the handler may try again
  boolean reserve(long bytes);

  /// Releases the memory that was reserved and not used for a message.
  void releaseUnused();

  /// Whether several messages may be sent in one write to the transport. The server returns false
  /// while memory is short, so that a client that does not read holds only one message.
  boolean mayBatch();

  /// Called before a message is written to the transport.
  void beforeWrite(int bytes);

  /// Called after a write to the transport. [#beforeWrite] was called for each message in the
  /// write.
  void afterWrite();

  /// Called when the transport's send queue has drained.
  void onDrained();
}
