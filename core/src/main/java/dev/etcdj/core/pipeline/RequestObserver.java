package dev.etcdj.core.pipeline;

/// Receives every request that has ended, on every transport. The slow log, the rankings of the
/// heaviest requests and the audit log are built on it. All event loops call it, so it must be
/// cheap and must not block.
public interface RequestObserver {
  /// An observer that does nothing.
  RequestObserver NONE =
      new RequestObserver() {
        @Override
        public long nanos() {
          return 0;
        }

        @Override
        public void ended(RequestRecord request) {}

        @Override
        public void eventsSent(CallLifecycle<?> stream, long bytes) {}
      };

  /// Reads the member's monotonic clock. Thread-safe.
  long nanos();

  /// Called once for each request. The observer must not keep `request`, because it references the
  /// request's values.
  void ended(RequestRecord request);

  /// Called when a watch stream has sent another `bytes` of events.
  void eventsSent(CallLifecycle<?> stream, long bytes);
}
