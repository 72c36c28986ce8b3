package dev.etcdj.mvcc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Carries requests for history from the streams to watch-sync. Thread-safe. Bounded, since a
/// stream waits for one answer at a time, and only the latest request to read ahead is kept.
final class HistoryRequests {
  private final Runnable wakeSync;

  @GuardedBy("this")
  private final List<HistoryRequest> asked = new ArrayList<>();

  @GuardedBy("this")
  private @Nullable HistoryRequest ahead;

  /// @param wakeSync wakes watch-sync
  HistoryRequests(Runnable wakeSync) {
    this.wakeSync = wakeSync;
  }

  void ask(HistoryRequest request) {
    boolean first;
    synchronized (this) {
      first = asked.isEmpty();
      asked.add(request);
    }
    if (first) {
      wakeSync.run();
    }
  }

  /// Asks for history that a stream will need next. The stream gets no grant for it.
  void readAhead(HistoryRequest request) {
    synchronized (this) {
      ahead = request;
    }
    wakeSync.run();
  }

  synchronized @Nullable HistoryRequest takeReadAhead() {
    HistoryRequest request = ahead;
    ahead = null;
    return request;
  }

  synchronized void drainTo(Collection<HistoryRequest> waiting) {
    waiting.addAll(asked);
    asked.clear();
  }

  synchronized boolean isEmpty() {
    return asked.isEmpty() && ahead == null;
  }
}
