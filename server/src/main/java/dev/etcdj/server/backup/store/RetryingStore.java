package dev.etcdj.server.backup.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Repeats each call while the store is unavailable, so that a short outage does not fail a long
/// restore. [ObjectStore] declares all its calls repeatable. Thread-safe.
final class RetryingStore implements ObjectStore {
  /// How long one call is repeated after its first failure.
  static final Duration RETRY_TIME = Duration.ofMinutes(2);

  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration NOTICE_INTERVAL = Duration.ofSeconds(10);

  interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  private interface Request<T> {
    T send() throws IOException;
  }

  private final ObjectStore store;
  private final Consumer<String> notices;
  private final LongSupplier nanoClock;
  private final Sleeper sleeper;

  @GuardedBy("this")
  private long nextNoticeNanos;

  /// Read by every thread that waits.
  private volatile boolean isClosed;

  RetryingStore(
      ObjectStore store, Consumer<String> notices, LongSupplier nanoClock, Sleeper sleeper) {
    this.store = store;
    this.notices = notices;
    this.nanoClock = nanoClock;
    this.sleeper = sleeper;
    this.nextNoticeNanos = nanoClock.getAsLong();
  }

  private <T> T retry(Request<T> request) throws IOException {
    Long firstFailureNanos = null;
    while (true) {
      try {
        return request.send();
      } catch (StoreUnavailableException e) {
        long now = nanoClock.getAsLong();
        if (firstFailureNanos == null) {
          firstFailureNanos = now;
        }
        Duration left = RETRY_TIME.minusNanos(now - firstFailureNanos);
        if (!left.isPositive()) {
          throw new IOException(
              "the bucket has failed for %s s: %s"
                  .formatted(RETRY_TIME.toSeconds(), e.getMessage()),
              e);
        }
        if (isNoticeDue(now)) {
          notices.accept(
              "Waiting up to %s s for the bucket: %s".formatted(left.toSeconds(), e.getMessage()));
        }
        pause();
      }
    }
  }

  /// Parallel calls fail together, and one line is enough for them.
  private synchronized boolean isNoticeDue(long now) {
    if (now - nextNoticeNanos < 0) {
      return false;
    }
    nextNoticeNanos = now + NOTICE_INTERVAL.toNanos();
    return true;
  }

  private void pause() throws InterruptedIOException {
    try {
      sleeper.sleep(PAUSE);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the wait for the bucket was interrupted");
    }
    if (isClosed) {
      throw new InterruptedIOException("the backup was closed");
    }
  }

  @Override
  public boolean create(String name, byte[] contents) throws IOException {
    return retry(() -> store.create(name, contents));
  }

  @Override
  public void put(String name, byte[] contents) throws IOException {
    retry(
        () -> {
          store.put(name, contents);
          return name;
        });
  }

  @Override
  public byte @Nullable [] get(String name, int maxBytes) throws IOException {
    return retry(() -> Optional.ofNullable(store.get(name, maxBytes))).orElse(null);
  }

  @Override
  public List<String> list(String folder, String after, int limit) throws IOException {
    return retry(() -> store.list(folder, after, limit));
  }

  @Override
  public void delete(String name) throws IOException {
    retry(
        () -> {
          store.delete(name);
          return name;
        });
  }

  /// The check is not repeated, because it would find the object of its first attempt.
  @Override
  public void requireAtomicCreate(long token) throws IOException {
    store.requireAtomicCreate(token);
  }

  @Override
  public void expectObjects() {
    store.expectObjects();
  }

  @Override
  public void close() {
    isClosed = true;
    store.close();
  }
}
