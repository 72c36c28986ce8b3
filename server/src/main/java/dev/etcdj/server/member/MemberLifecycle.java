package dev.etcdj.server.member;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.membership.MemberRemovedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Records whether a member is ready, has failed or is closed. It is built before all other parts,
/// so that each of them can report a failure. Thread-safe.
final class MemberLifecycle {
  private static final long REMOVAL_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final CompletableFuture<MemberEnd> ended = new CompletableFuture<>();
  private final AtomicBoolean failing = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  CompletableFuture<Void> ready() {
    return ready.copy();
  }

  CompletableFuture<Throwable> failure() {
    return ended.thenApply(MemberEnd::cause);
  }

  CompletableFuture<MemberEnd> ended() {
    return ended.copy();
  }

  void markReady() {
    ready.complete(null);
  }

  /// Logs and publishes the first fatal error. Later ones are ignored.
  void fail(Throwable cause) {
    end(new MemberEnd.Failed(cause));
  }

  /// Fails the member if `step` fails. A future would otherwise keep the exception to itself.
  void failWith(CompletableFuture<?> step) {
    var _ =
        step.exceptionally(
            cause -> {
              fail(cause);
              return null;
            });
  }

  /// Stops a member that its owner is to start again.
  void endForRestart(String reason) {
    end(new MemberEnd.Restart(reason));
  }

  private void end(MemberEnd end) {
    if (failing.compareAndSet(false, true)) {
      // The log comes first, because a listener of the future may exit the process.
      FailureLog.write(end);
      ended.complete(end);
      ready.completeExceptionally(end.cause());
    }
  }

  /// Returns a listener for this member's removal from the cluster. It runs `end` after a delay, in
  /// which the clients receive their responses (CLUS-90).
  static Runnable afterRemovalGrace(Timers timers, Runnable end) {
    return () -> timers.after(REMOVAL_GRACE_NANOS, end);
  }

  void failAsRemoved() {
    fail(new MemberRemovedException());
  }

  boolean hasFailed() {
    return ended.isDone();
  }

  /// Whether open calls may finish at shutdown. After most failures they are aborted.
  boolean mayDrain() {
    return !(ended.getNow(null) instanceof MemberEnd.Failed(Throwable cause))
        || cause instanceof MemberRemovedException
        || cause instanceof MemberReplacedException
        || cause instanceof MemberCorruptException;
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
