package dev.etcdj.mvcc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.mvcc.KvStore;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Delays the physical work of compactions after a large revision, which even synced watchers read
/// from the store. A hold ends when all watchers have caught up, when no stream has renewed it for
/// [#IDLE_NANOS], or when it has delayed a compaction for [#MAX_NANOS].
///
/// There is at most one hold for each compaction within that time. Thread-safe.
final class HistoryHolds {
  /// Less than the 5 s that etcdctl waits for a physical compaction.
  static final long IDLE_NANOS = 3_000_000_000L;

  /// The store grows meanwhile, so no client may delay a compaction for good.
  static final long MAX_NANOS = 60_000_000_000L;

  static final long RENEW_NANOS = 500_000_000;

  static final long CHECK_NANOS = 100_000_000;

  /// etcd queues this many responses behind a large one (WATCH-81). A watcher that is further on is
  /// not behind because of the large revision.
  private static final int QUEUED_REVISIONS = 128;

  private static final class Held {
    final CompactionHold hold;

    /// When it was last known to delay no compaction.
    final long sinceNanos;

    long renewedNanos;

    Held(CompactionHold hold, long nowNanos) {
      this.hold = hold;
      this.sinceNanos = nowNanos;
      this.renewedNanos = nowNanos;
    }
  }

  /// Oldest first.
  @GuardedBy("this")
  private final Deque<Held> holds = new ArrayDeque<>();

  @GuardedBy("this")
  private @Nullable KvStore store;

  @GuardedBy("this")
  private long checkDueNanos;

  @GuardedBy("this")
  private long renewalDueNanos;

  @GuardedBy("this")
  private long lastLargeRevision;

  /// Written under the lock, read by all.
  private volatile @Nullable CompactionHold oldest;

  @Nullable CompactionHold oldest() {
    return oldest;
  }

  /// History is complete from this revision on; [Long#MAX_VALUE] without a hold.
  long heldFrom() {
    CompactionHold hold = oldest;
    return hold == null ? Long.MAX_VALUE : hold.compactedRevision();
  }

  /// Ends all holds, and takes later ones on `next`.
  synchronized void reset(@Nullable KvStore next) {
    while (!holds.isEmpty()) {
      releaseOldest();
    }
    store = next;
  }

  /// Runs on the apply loop, so no compaction comes between a commit and its hold.
  synchronized void add(long revision, long nowNanos) {
    lastLargeRevision = revision;
    if (store != null) {
      holdCurrent(store, nowNanos);
    }
  }

  /// Keeps the history from `revision` on, if it is still there, for a client that reads.
  synchronized void renew(long revision, long nowNanos) {
    if (store == null || holds.isEmpty() || revision > lastLargeRevision + QUEUED_REVISIONS) {
      return;
    }
    if (revision >= store.compactedRevision()) {
      holdCurrent(store, nowNanos);
    }
    for (Held each : holds.reversed()) {
      if (each.hold.compactedRevision() <= revision) {
        each.renewedNanos = nowNanos;
        return;
      }
    }
  }

  /// Returns true once every [#RENEW_NANOS] while there is a hold.
  synchronized boolean beginRenewal(long nowNanos) {
    boolean due = !holds.isEmpty() && nowNanos - renewalDueNanos >= 0;
    if (due) {
      renewalDueNanos = nowNanos + RENEW_NANOS;
    }
    return due;
  }

  @GuardedBy("this")
  private void holdCurrent(KvStore store, long nowNanos) {
    Held newest = holds.peekLast();
    if (newest == null) {
      checkDueNanos = nowNanos + CHECK_NANOS;
      renewalDueNanos = checkDueNanos;
    }
    // A hold is extended only while it delays no compaction.
    boolean extend = newest != null && newest.hold.compactedRevision() == store.compactedRevision();
    holds.add(new Held(extend ? holds.removeLast().hold : CompactionHold.on(store), nowNanos));
    oldest = holds.getFirst().hold;
  }

  /// Ends the holds that are too old, or that no watcher needs.
  synchronized void expire(long nowNanos, BooleanSupplier caughtUp) {
    if (nanosUntilDue(nowNanos) > 0) {
      return;
    }
    checkDueNanos = nowNanos + CHECK_NANOS;
    long maxAge = caughtUp.getAsBoolean() ? CHECK_NANOS : MAX_NANOS;
    while (!holds.isEmpty()
        && (nowNanos - holds.getFirst().sinceNanos >= maxAge
            || nowNanos - holds.getFirst().renewedNanos >= IDLE_NANOS)) {
      releaseOldest();
    }
  }

  synchronized long nanosUntilDue(long nowNanos) {
    return holds.isEmpty() ? Long.MAX_VALUE : Math.max(0, checkDueNanos - nowNanos);
  }

  @GuardedBy("this")
  private void releaseOldest() {
    Held released = holds.remove();
    // Readers must learn of it before the compaction removes anything.
    oldest = holds.isEmpty() ? null : holds.getFirst().hold;
    released.hold.close();
  }
}
