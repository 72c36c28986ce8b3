package dev.etcdj.mvcc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.mvcc.KvStore;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Delays the physical work of compactions after a large revision, which even synced watchers read
/// from the store. A hold ends when all watchers have caught up, or after [#MAX_NANOS].
///
/// There is at most one hold for each compaction within that time. Thread-safe.
final class HistoryHolds {
  /// Less than the 5 s that etcdctl waits for a physical compaction.
  static final long MAX_NANOS = 3_000_000_000L;

  static final long CHECK_NANOS = 100_000_000;

  private record Held(CompactionHold hold, long sinceNanos) {}

  /// Oldest first.
  @GuardedBy("this")
  private final Deque<Held> holds = new ArrayDeque<>();

  @GuardedBy("this")
  private @Nullable KvStore store;

  @GuardedBy("this")
  private long checkDueNanos;

  /// Written under the lock, read by all.
  private volatile long heldFrom = Long.MAX_VALUE;

  /// History is complete from this revision on; [Long#MAX_VALUE] without a hold.
  long heldFrom() {
    return heldFrom;
  }

  /// Ends all holds, and takes later ones on `next`.
  synchronized void reset(@Nullable KvStore next) {
    while (!holds.isEmpty()) {
      releaseOldest();
    }
    store = next;
  }

  /// Runs on the apply loop, so no compaction comes between a commit and its hold.
  synchronized void add(long nowNanos) {
    if (store == null) {
      return;
    }
    Held newest = holds.peekLast();
    if (newest == null) {
      checkDueNanos = nowNanos + CHECK_NANOS;
    }
    // A hold is extended only while it delays no compaction.
    boolean extend = newest != null && newest.hold.compactedRevision() == store.compactedRevision();
    holds.add(new Held(extend ? holds.removeLast().hold : CompactionHold.on(store), nowNanos));
    heldFrom = holds.getFirst().hold.compactedRevision();
  }

  /// Ends the holds that are too old, or that no watcher needs.
  synchronized void expire(long nowNanos, BooleanSupplier caughtUp) {
    if (nanosUntilDue(nowNanos) > 0) {
      return;
    }
    checkDueNanos = nowNanos + CHECK_NANOS;
    long maxAge = caughtUp.getAsBoolean() ? CHECK_NANOS : MAX_NANOS;
    while (!holds.isEmpty() && nowNanos - holds.getFirst().sinceNanos >= maxAge) {
      releaseOldest();
    }
  }

  synchronized long nanosUntilDue(long nowNanos) {
    return holds.isEmpty() ? Long.MAX_VALUE : Math.max(0, checkDueNanos - nowNanos);
  }

  @GuardedBy("this")
  private void releaseOldest() {
    Held oldest = holds.remove();
    // Readers must learn of it before the compaction removes anything.
    heldFrom = holds.isEmpty() ? Long.MAX_VALUE : holds.getFirst().hold.compactedRevision();
    oldest.hold.close();
  }
}
