package dev.etcdj.etcdctl.ui;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Shares the responses of polled routes, so that ten open tabs cost the members as much as one.
/// Errors are shared too: a member in trouble is not asked more often.
/// Thread: safe.
final class ResponseCache {
  /// Beyond this, the least recently used response is dropped.
  static final int MAX_RESPONSES = 32;

  private final LongSupplier nanos;

  /// Guarded by `this`.
  private final LinkedHashMap<UiQuery, CachedResponse> responses =
      new LinkedHashMap<>(MAX_RESPONSES, 0.75f, true);

  /// Its lock guards its fields, and is held while the members are read.
  private static final class CachedResponse {
    final ReentrantLock lock = new ReentrantLock();
    @Nullable UiResponse response;
    long readNanos;
  }

  ResponseCache(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Returns the last response to `query` if it is younger than `maxAge`, and else calls `read`.
  UiResponse get(UiQuery query, Duration maxAge, Supplier<UiResponse> read) {
    CachedResponse cached = entry(query);
    cached.lock.lock();
    try {
      UiResponse response = cached.response;
      if (response == null || nanos.getAsLong() - cached.readNanos >= maxAge.toNanos()) {
        response = read.get();
        cached.response = response;
        cached.readNanos = nanos.getAsLong();
      }
      return response;
    } finally {
      cached.lock.unlock();
    }
  }

  private synchronized CachedResponse entry(UiQuery query) {
    CachedResponse cached = responses.computeIfAbsent(query, _ -> new CachedResponse());
    if (responses.size() > MAX_RESPONSES) {
      responses.pollFirstEntry();
    }
    return cached;
  }
}
