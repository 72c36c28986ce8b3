package dev.etcdj.core.pipeline;

/// Bounds the responses of one stream that its client has not read yet. All methods run on the
/// call's event loop.
public interface FlowControl {
  /// Reserves memory for a message that is about to be built.
  ///
  /// @return false if there is none. The handler must drop what it has read for the message, and
  ///     gets [StreamHandler#onReady] when it may try again
  boolean reserve(long bytes);

  /// Returns what was reserved and not sent.
  void releaseUnused();

  /// Whether several messages may share one write.
  boolean mayBatch();

  /// A message is about to be written to the transport.
  void beforeWrite(int bytes);

  /// The transport has the messages of [#beforeWrite].
  void afterWrite();

  /// The transport's send queue has drained.
  void onDrained();
}
