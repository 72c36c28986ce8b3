package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.transport.ResponseHeader;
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
/// Thread: safe. The session holds the lock, not a thread, so it does not exclude threads that
/// share a session.
public final class Mutex {
  private final ContestEntry entry;

  /// Creates a handle for the lock `name`. It sends no request.
  public Mutex(LeaseSession session, String name) {
    this(session, ByteString.copyFromUtf8(name));
  }

  /// Creates a handle for the lock `name`, which can be any bytes.
  public Mutex(LeaseSession session, ByteString name) {
    this.entry = new ContestEntry(session, name, "mutex");
  }

  /// Acquires the lock. The future stays pending while another session holds it. Call [#unlock] to
  /// stop waiting, and also after a failure: cancelling the future does not remove this session
  /// from the queue.
  ///
  /// @return a future that fails with `mutex: session is expired` if the session expires first, and
  ///     with CANCELED after [#unlock]
  public CompletableFuture<Ownership> lock() {
    return entry.enter(ByteString.EMPTY);
  }

  /// Releases the lock, or stops waiting for it.
  public CompletableFuture<ResponseHeader> unlock() {
    return entry.leave();
  }
}
