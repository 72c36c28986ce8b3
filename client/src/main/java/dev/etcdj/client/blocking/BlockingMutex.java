package dev.etcdj.client.blocking;

import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import java.time.Duration;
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

  /// Waits for [Mutex#lock()]. After an interrupt or a failure it leaves the queue.
  public Ownership lock() throws InterruptedException {
    return QueueWait.await(mutex.lock(), mutex::unlock);
  }

  /// Waits like [#lock], but leaves the queue when `timeout` expires.
  ///
  /// @param timeout includes the time of the requests, so a timeout of zero fails even for a free
  ///     lock
  public Optional<Ownership> tryLock(Duration timeout) throws InterruptedException {
    return QueueWait.await(mutex.lock(), mutex::unlock, timeout);
  }

  /// Waits for [Mutex#unlock()].
  public ResponseHeader unlock() throws InterruptedException {
    return Futures.await(mutex.unlock());
  }
}
