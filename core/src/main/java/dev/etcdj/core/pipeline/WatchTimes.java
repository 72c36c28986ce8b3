package dev.etcdj.core.pipeline;

/// Is told how long it takes to give the client of a watch stream what there is for it. Any thread;
/// must be cheap.
public interface WatchTimes {
  /// Times nothing.
  WatchTimes NONE =
      new WatchTimes() {
        @Override
        public long begin() {
          return 0;
        }

        @Override
        public void sent(long began, Kind kind, int events) {}
      };

  /// What was sent, by what weighs most.
  enum Kind {
    CONTROL,
    PROGRESS,
    EVENTS
  }

  /// @return what [#sent] is to be told
  long begin();

  /// @param events that were sent
  void sent(long began, Kind kind, int events);
}
