package dev.etcdj.server.member;

import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.cluster.propose.Timers;
import dev.etcdj.server.membership.MemberRemovedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Records whether a member is ready, has failed or is closed. It is built before all other parts,
/// so that each of them can report a failure. Thread-safe.
final class MemberLifecycle {
  private static final long REMOVAL_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final AtomicBoolean failing = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  // Written before the member's threads start, and read by its timers.
  private volatile Supplier<Throwable> removal = MemberRemovedException::new;

  CompletableFuture<Void> ready() {
    return ready.copy();
  }

  CompletableFuture<Throwable> failure() {
    return failure.copy();
  }

  void markReady() {
    ready.complete(null);
  }

  /// Logs and publishes the first fatal error. Later ones are ignored.
  void fail(Throwable cause) {
    if (failing.compareAndSet(false, true)) {
      // The log comes first, because a listener of the future may exit the process.
      FailureLog.write(cause);
      failure.complete(cause);
      ready.completeExceptionally(cause);
    }
  }

  /// Fails a member that was removed from the cluster. The delay lets its clients receive their
  /// responses (CLUS-90).
  void failAsRemoved(Timers timers) {
    var _ = timers.after(REMOVAL_GRACE_NANOS, () -> fail(removal.get()));
  }

  /// Replaces the cause of [#failAsRemoved].
  void failOnRemovalWith(Supplier<Throwable> cause) {
    removal = cause;
  }

  boolean hasFailed() {
    return failure.isDone();
  }

  /// Whether open calls may finish at shutdown. After most failures they are aborted.
  boolean mayDrain() {
    return !failure.isDone()
        || failure.join() instanceof MemberRemovedException
        || failure.join() instanceof RestartRequiredException
        || failure.join() instanceof MemberCorruptException;
  }

  /// @return false if the member was closed before
  boolean markClosed() {
    return closed.compareAndSet(false, true);
  }

  /// Tells those who still wait for [#ready] that the member was closed.
  void cancelReady() {
    ready.completeExceptionally(new IllegalStateException("the member was closed"));
  }

  boolean isClosed() {
    return closed.get();
  }
}
