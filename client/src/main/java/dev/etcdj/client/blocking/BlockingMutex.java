package dev.etcdj.client.blocking;

import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/// [Mutex] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// BlockingMutex mutex = client.blocking().mutex(session, "locks/report");
/// Ownership lock = mutex.lock();
/// try {
///   writeReport(lock.createRevision());
/// } finally {
///   mutex.unlock();
/// }
/// ```
///
/// Thread: safe.
public final class BlockingMutex {
  private final Mutex mutex;

  BlockingMutex(Mutex mutex) {
    this.mutex = mutex;
  }

  /// Waits for [Mutex#lock()]. After an interrupt or a failure it leaves the queue, unless
  /// another call of the session holds the lock or waits for it.
  public Ownership lock() throws InterruptedException {
    return tryLock(ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /// Waits like [#lock], but leaves the queue when `timeout` expires.
  ///
  /// @param timeout limits the wait for other sessions, so zero takes a free lock
  public Optional<Ownership> tryLock(Duration timeout) throws InterruptedException {
    return mutex.lockAndWait(timeout);
  }

  /// Waits for [Mutex#unlock()].
  public ResponseHeader unlock() throws InterruptedException {
    return Futures.await(mutex.unlock());
  }
}
