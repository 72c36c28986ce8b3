package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.transport.ResponseHeader;
import java.util.concurrent.CompletableFuture;

/// A lock that one session at a time can have; those who wait get it in the order in which they
/// asked.
///
/// ```java
/// Mutex mutex = new Mutex(session, "locks/report");
/// mutex.lock().thenAcceptAsync(this::writeReport).whenComplete((_, _) -> mutex.unlock());
/// ```
///
/// Thread: safe. It belongs to its session, not to a thread.
public final class Mutex {
  private final ContestEntry entry;

  /// The lock called `name`.
  public Mutex(LeaseSession session, String name) {
    this(session, ByteString.copyFromUtf8(name));
  }

  /// The lock called `name`, which may be any bytes.
  public Mutex(LeaseSession session, ByteString name) {
    this.entry = new ContestEntry(session, name, "mutex");
  }

  /// Takes the lock, which may take as long as others have it. To give up, and after a failure,
  /// call [#unlock]: cancelling the future does not leave the queue.
  ///
  /// @return exceptionally with `mutex: session is expired` when the session ended meanwhile, and
  ///     with CANCELED after [#unlock]
  public CompletableFuture<Ownership> lock() {
    return entry.enter(ByteString.EMPTY);
  }

  /// Gives the lock back, or gives up waiting for it.
  public CompletableFuture<ResponseHeader> unlock() {
    return entry.leave();
  }
}
