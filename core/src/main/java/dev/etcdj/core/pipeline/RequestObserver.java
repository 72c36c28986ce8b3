package dev.etcdj.core.pipeline;

/// Is notified of every request that has ended, on every transport. The server uses it for the slow
/// log, the audit log and the rankings of the heaviest requests. All event loops call it, so it
/// must be thread-safe and cheap, and must not block.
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

  /// Called once for each request, when the request has ended. The observer must not keep `request`
  /// after this method returns, because the record would keep the request's keys and values in
  /// memory.
  void ended(RequestRecord request);

  /// Called when a watch stream has sent more events.
  ///
  /// @param bytes the size of the messages sent since the previous call of this method for `stream`
  void eventsSent(CallLifecycle<?> stream, long bytes);
}
