package dev.etcdj.mvcc.compaction;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.check.OwnedBy;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/// Throttles compaction while clients write, so that their latency stays as it is: compaction then
/// runs for a fifth of the time, and its removals never fill a memtable, for which apply would
/// wait. It runs at full speed on an idle store, and when the next compaction is already waiting.
@OwnedBy("compaction")
final class CompactionPace {
  private static final long IDLE_AFTER_NANOS = 1_000_000_000;
  private static final int PAUSE_PER_SLICE = 4;

  /// A fifth of a memtable's operations. In a cold store each removal may read a page from disk.
  private static final int REMOVALS_PER_COMMIT = 2_000;

  private final Backend backend;
  private final LongSupplier revision;
  private long seenRevision;
  private long idleFromNanos;
  private int removals;
  private CompletableFuture<Void> committed = CompletableFuture.completedFuture(null);

  /// For a compaction that begins now.
  ///
  /// @param revision the store's current revision
  CompactionPace(Backend backend, LongSupplier revision, long nowNanos) {
    this.backend = backend;
    this.revision = revision;
    this.seenRevision = revision.getAsLong();
    this.idleFromNanos = nowNanos;
  }

  /// Whether clients have written recently.
  boolean hasWriters(long nowNanos) {
    long current = revision.getAsLong();
    if (current != seenRevision) {
      seenRevision = current;
      idleFromNanos = nowNanos + IDLE_AFTER_NANOS;
    }
    return nowNanos - idleFromNanos < 0;
  }

  /// Whether the next throttled slice has to wait for the commit of earlier removals.
  boolean awaitsCommit() {
    return !committed.isDone();
  }

  /// Counts a throttled slice and returns the pause after it.
  long pauseNanosAfter(long sliceNanos, int removed) {
    removals += removed;
    if (removals >= REMOVALS_PER_COMMIT) {
      removals = 0;
      committed = backend.commit();
    }
    return PAUSE_PER_SLICE * sliceNanos;
  }
}
