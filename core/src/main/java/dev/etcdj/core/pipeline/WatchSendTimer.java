package dev.etcdj.core.pipeline;

/// Measures how long each round of sending on a watch stream takes. All event loops call it, so it
/// must be thread-safe and cheap.
public interface WatchSendTimer {
  /// A timer that measures nothing.
  WatchSendTimer NONE =
      new WatchSendTimer() {
        @Override
        public long begin() {
          return 0;
        }

        @Override
        public void sent(long startNanos, Kind kind, int events) {}
      };

  /// The kind of messages in a round. A round with any events counts as `EVENTS`, and other rounds
  /// count as the kind of their last message.
  enum Kind {
    CONTROL,
    PROGRESS,
    EVENTS
  }

  /// Returns the start time to pass to [#sent].
  long begin();

  /// Records a round that has ended.
  ///
  /// @param events the number of events that it sent
  void sent(long startNanos, Kind kind, int events);
}
