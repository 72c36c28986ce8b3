package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.CachedValues;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The store that is in use now. Reads hold a shared lock, so that nobody reads a store while it is
/// replaced. Thread-safe.
final class HistorySource implements WatchEvent.Values {
  final HistoryHolds holds = new HistoryHolds();

  private final ReadWriteLock use = new ReentrantReadWriteLock();
  private final CachedValues cached;

  /// Written under the exclusive lock. Volatile for the streams, which read the compacted revision
  /// without a lock.
  private volatile @Nullable WatchableStore current;

  HistorySource(CachedValues cached) {
    this.cached = cached;
  }

  /// Runs `replacement` while nobody reads. What it returns is read from then on.
  WatchableStore replace(Supplier<WatchableStore> replacement) {
    use.writeLock().lock();
    try {
      holds.reset(null);
      WatchableStore history = replacement.get();
      current = history;
      return history;
    } finally {
      use.writeLock().unlock();
    }
  }

  /// Keeps the store from being replaced until [#release], unless it is being replaced: whoever
  /// must not wait asks for this before he reads.
  boolean tryHold() {
    return use.readLock().tryLock();
  }

  void release() {
    use.readLock().unlock();
  }

  /// The revision that readers see, which is ahead of [SyncedGroup#last] during a commit.
  long revision() {
    return attached().revision();
  }

  long compactedRevision() {
    return attached().compactedRevision();
  }

  /// No compaction has removed an event of this revision or a later one.
  long completeFrom() {
    return Math.min(compactedRevision(), holds.heldFrom());
  }

  @Override
  public byte @Nullable [] valueAt(ByteString key, long revision) {
    use.readLock().lock();
    try {
      return attached().valueAt(key, revision, cached);
    } finally {
      use.readLock().unlock();
    }
  }

  /// As [#valueAt], and finds the values that [HistoryHolds] keeps.
  byte @Nullable [] heldValueAt(ByteString key, long revision) {
    use.readLock().lock();
    try {
      CompactionHold hold = holds.oldest();
      return hold == null
          ? attached().valueAt(key, revision, cached)
          : hold.valueAt(key, revision, cached);
    } finally {
      use.readLock().unlock();
    }
  }

  /// Reads `from` to at most `to`, whole revisions, fewer once `maxBytes` are reached.
  ///
  /// @return null if `from` fell below [#completeFrom] before all was read
  @Nullable HistoryChunk load(long from, long to, long maxBytes, long largeBytes) {
    use.readLock().lock();
    try {
      WatchableStore history = attached();
      Loader loader = new Loader(to, maxBytes, largeBytes);
      history.scan(from, to, loader::visit);
      // Compaction is announced before it removes anything: what was read above it is complete.
      return from < completeFrom() ? null : loader.chunk(from);
    } finally {
      use.readLock().unlock();
    }
  }

  /// See [WatchableStore#scanRevision].
  void scanRevision(long revision, long fromSub, long toSub, KvStore.HistoryVisitor visitor) {
    use.readLock().lock();
    try {
      attached().scanRevision(revision, fromSub, toSub, visitor);
    } finally {
      use.readLock().unlock();
    }
  }

  private WatchableStore attached() {
    WatchableStore history = current;
    if (history == null) {
      throw new IllegalStateException("no store attached");
    }
    return history;
  }

  private static final class Loader {
    private final List<RevisionEvents> done = new ArrayList<>();
    private final long maxBytes;
    private final long largeBytes;
    private RevisionEvents.@Nullable Builder open;
    private long through;
    private long bytes;

    /// As `bytes`, with the events of large revisions, which were read and dropped.
    private long readBytes;

    Loader(long to, long maxBytes, long largeBytes) {
      this.through = to;
      this.maxBytes = maxBytes;
      this.largeBytes = largeBytes;
    }

    boolean visit(StoreEvent event) {
      long revision = event.revision().main();
      if (open == null || revision != open.revision) {
        finishOpen();
        if (readBytes >= maxBytes) {
          through = revision - 1;
          return false;
        }
        open = new RevisionEvents.Builder(revision, largeBytes);
      }
      open.add(event);
      return true;
    }

    HistoryChunk chunk(long from) {
      finishOpen();
      return new HistoryChunk(from, through, done.toArray(new RevisionEvents[0]), bytes);
    }

    private void finishOpen() {
      if (open != null) {
        RevisionEvents made = open.build();
        done.add(made);
        bytes += made.weight();
        readBytes += Math.max(made.weight(), open.bytes());
        open = null;
      }
    }
  }
}
