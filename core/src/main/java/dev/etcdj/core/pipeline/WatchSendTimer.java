package dev.etcdj.core.pipeline;

/// Measures how long a watch stream takes to send its pending messages, for the server's metrics.
/// Each measurement covers one round, in which the handler sends messages until none are left
/// or a limit is reached. All event loops call the timer, so it must be thread-safe and cheap.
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

  /// The kind of messages that one measurement covers. It is `EVENTS` if any of the messages held
  /// events, and otherwise the kind of the last message.
  enum Kind {
    CONTROL,
    PROGRESS,
    EVENTS
  }

  /// Returns the start time to pass to [#sent].
  long begin();

  /// Records the time that a watch stream took to send a series of messages, from `startNanos`
  /// until now.
  ///
  /// @param startNanos the value that [#begin] returned before the first message
  /// @param events the total number of events in the messages
  void sent(long startNanos, Kind kind, int events);
}
