package dev.etcdj.core.pipeline;

/// Bounds the responses of one stream that its client has not read yet. All methods run on the
/// call's event loop.
public interface FlowControl {
  /// Reserves memory for a message that is about to be built.
  ///
  /// @return false if no memory is available. The handler must drop what it has read for the
  ///     message, and gets [StreamHandler#onReady] when it may try again
  boolean reserve(long bytes);

  /// Releases the memory that was reserved and not used for a message.
  void releaseUnused();

  /// Whether several messages may share one write.
  boolean mayBatch();

  /// Called before a message is written to the transport.
  void beforeWrite(int bytes);

  /// Called after the messages that [#beforeWrite] announced were written to the transport.
  void afterWrite();

  /// Called when the transport's send queue has drained.
  void onDrained();
}
