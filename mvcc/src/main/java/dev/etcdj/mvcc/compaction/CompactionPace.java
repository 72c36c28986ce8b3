package dev.etcdj.mvcc.compaction;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.check.OwnedBy;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/// Keeps a compaction's removals from filling a memtable while clients write, because apply would
/// wait for its commit.
@OwnedBy("compaction")
final class CompactionPace {
  private static final long IDLE_AFTER_NANOS = 1_000_000_000;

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

  /// Counts the removals of a throttled slice.
  void count(int removed) {
    removals += removed;
    if (removals >= REMOVALS_PER_COMMIT) {
      removals = 0;
      committed = backend.commit();
    }
  }
}
