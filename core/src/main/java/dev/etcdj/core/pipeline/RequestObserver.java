package dev.etcdj.core.pipeline;

/// Receives every request that has ended, on every transport. The slow log, the top lists and the
/// audit log are built on it. All event loops call it, so it must be cheap and must not block.
public interface RequestObserver {
  /// Observes nothing.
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

  /// The member's monotonic clock. Any thread.
  long nanos();

  /// Called once for each request. The observer must not keep `request`, which holds values.
  void ended(RequestRecord request);

  /// A watch stream has sent `bytes` more.
  void eventsSent(CallLifecycle<?> stream, long bytes);
}
