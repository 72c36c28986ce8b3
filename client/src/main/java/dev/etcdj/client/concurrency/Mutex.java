package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.transport.ResponseHeader;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A distributed lock that at most one session holds. It is fair: waiting sessions acquire it in
/// the order of their requests.
///
/// ```java
/// Mutex mutex = new Mutex(session, "locks/report");
/// mutex.lock().thenAcceptAsync(this::writeReport)
///     .whenComplete((result, error) -> mutex.unlock());
/// ```
///
/// The calls of a session on one lock take effect in the order in which they were made, on
/// whichever handle, and whether or not the caller waits for them.
///
/// Thread: safe. The session holds the lock, not a thread, so it does not exclude threads that
/// share a session.
public final class Mutex {
  private final LeaseSession session;
  private final ByteString name;

  /// Creates a handle for the lock `name`. It sends no request.
  public Mutex(LeaseSession session, String name) {
    this(session, ByteString.copyFromUtf8(name));
  }

  /// Creates a handle for the lock `name`, which can be any bytes.
  public Mutex(LeaseSession session, ByteString name) {
    this.session = session;
    this.name = name;
  }

  /// Acquires the lock. The future stays pending while another session holds it. Call [#unlock] to
  /// stop waiting: cancelling the future does not remove this session from the queue. A call that
  /// fails leaves the queue, unless another call of the session holds the lock or waits for it.
  ///
  /// @return a future that fails with `mutex: session is expired` if the session expires first, and
  ///     with CANCELED after [#unlock]
  public CompletableFuture<Ownership> lock() {
    return claim().future();
  }

  /// Acquires the lock, and blocks meanwhile. After the timeout, an interrupt or a failure, the
  /// session leaves the queue, unless another of its calls holds the lock or waits for it.
  ///
  /// @param timeout limits the wait for other sessions, so zero takes a free lock. Each request has
  ///     the client's call timeout
  /// @return empty after the timeout
  public Optional<Ownership> lockAndWait(Duration timeout) throws InterruptedException {
    return claim().await(timeout);
  }

  /// Releases the lock, or stops waiting for it. It never releases a later [#lock]. If the future
  /// fails or is cancelled, the client keeps trying for as long as the session lives.
  public CompletableFuture<ResponseHeader> unlock() {
    return ContestEntry.leave(session, name);
  }

  private ContestEntry.Claim claim() {
    return session.withEntry(name, entry -> entry.enter(ByteString.EMPTY, "mutex"));
  }
}
