package dev.etcdj.wal;

import dev.etcdj.proto.check.Check;
import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/// Group commit: merges whatever appends are queued into one write and one fdatasync.
///
/// An agent: any thread may call `submit`, `flush`, `release` and `retain`; [#doWork] belongs to
/// the thread `wal-sync`, or to a thread that does its work while it sleeps. After a failure the
/// writer accepts nothing, and it has called `onFailure` once.
///
/// A full disk is no failure: the appends stay queued, and each [#flush] tries them again.
///
/// Invariant: `done` is called in the order of submission, and for an append that must be synced
/// only after an fdatasync that began after its last byte was written.
public final class WalWriter implements AutoCloseable {
  /// A round stops taking appends once it holds this many bytes of entries, so that the first one
  /// does not wait for a write without bound.
  private static final int ROUND_BYTES = 4 << 20;

  /// A round of at most this many entries is a sign of light load.
  private static final int LIGHT_ROUND_ENTRIES = 4;

  private final Wal wal;
  private final ArrayBlockingQueue<WalAppend> queue;
  private final Runnable wake;
  private final FailureHandler onFailure;

  /// Highest index to release up to. Written by the raft loop, read by the writer's thread.
  private final AtomicLong releaseIndex = new AtomicLong();

  /// What a follower needs. Written by the raft loop, read by the writer's thread.
  private volatile Retention retention = Retention.NONE;

  /// Whether `retention` was set since the writer's thread last applied it.
  private final AtomicBoolean retentionDue = new AtomicBoolean();

  /// Set once, by the writer's thread or by [#close]; read by every thread that submits.
  private final AtomicBoolean stopped = new AtomicBoolean();

  @OwnedBy("wal-sync")
  private final List<WalAppend> round = new ArrayList<>();

  @OwnedBy("wal-sync")
  private int lastRoundEntries;

  @OwnedBy("wal-sync")
  private long releasedIndex;

  /// Whether a thread is in [#doWork]. Written by whichever thread does the work of `wal-sync`, so
  /// that it notices another one.
  private final AtomicBoolean working = new AtomicBoolean();

  /// @param capacity the most appends that may wait in the queue
  /// @param wake makes the writer's thread run `doWork`
  /// @param metrics receives the length of every fdatasync and of every write
  public WalWriter(
      Wal wal, int capacity, Runnable wake, WalMetrics metrics, FailureHandler onFailure) {
    this.wal = wal;
    this.queue = new ArrayBlockingQueue<>(capacity);
    this.wake = wake;
    this.onFailure = onFailure;
    wal.report(metrics);
    // Segments that the last run has retained would otherwise stay until the next checkpoint.
    releaseIndex.set(wal.durableSnapshotIndex());
  }

  /// Receives the one failure after which nothing can be promised any more.
  @FunctionalInterface
  public interface FailureHandler {
    void failed(Throwable cause);
  }

  /// What the log reports about its writes. Called on the writer's thread.
  public interface WalMetrics {
    void fsynced(long nanos);

    void wrote(long bytes, long nanos);
  }

  /// Queues an append. One that promises nothing does not wake the writer: it is written with the
  /// next one that promises something, at the next [#flush], or when the queue is half full.
  ///
  /// @return false when the queue is full or the writer has stopped; nothing was taken then
  public boolean submit(WalAppend append) {
    if (stopped.get() || !queue.offer(append)) {
      return false;
    }
    if (promises(append) || queue.size() > queue.remainingCapacity()) {
      wake.run();
    }
    return true;
  }

  /// Wakes the writer, so that it writes everything that is queued.
  public void flush() {
    if (!queue.isEmpty()) {
      wake.run();
    }
  }

  private static boolean promises(WalAppend append) {
    return append.promise() != WalAppend.Promise.NONE || append.snapshot() != null;
  }

  private static boolean needsSync(WalAppend append) {
    return append.promise() == WalAppend.Promise.DURABLE || append.snapshot() != null;
  }

  /// Asks for a release of segments (see [Wal#releaseTo]). The highest index that was asked for
  /// counts. What a snapshot record has to allow is released once that record is durable.
  public void release(long index) {
    releaseIndex.accumulateAndGet(index, Math::max);
    wake.run();
  }

  /// Sets which released segments stay for followers. Each call checks the free disk space again.
  public void retain(Retention needed) {
    retention = needed;
    retentionDue.set(true);
    wake.run();
  }

  /// Takes what is queued, writes it, syncs once if any of it must be synced, and calls `done` of
  /// each append.
  ///
  /// @return whether there was anything to do
  public boolean doWork() {
    Check.that(working.compareAndSet(false, true), "the work of wal-sync is done twice at once");
    try {
      return writeAndRelease();
    } finally {
      working.set(false);
    }
  }

  private boolean writeAndRelease() {
    if (stopped.get()) {
      return false;
    }
    try {
      boolean any = writeRound();
      // Under steady load the queue is never empty, so nothing here may wait for that.
      long release = Math.min(releaseIndex.get(), wal.durableSnapshotIndex());
      if (release > releasedIndex || retentionDue.get()) {
        releasedIndex = release;
        retentionDue.set(false);
        // One segment in each turn, so that no append waits for many deletions.
        if (wal.releaseOne(release, retention)) {
          retentionDue.set(true);
        }
        return true;
      }
      return any;
    } catch (RuntimeException | Error failure) {
      stopped.set(true);
      wal.fail(failure);
      queue.clear();
      round.clear();
      onFailure.failed(failure);
      return true;
    }
  }

  private boolean writeRound() {
    boolean mustSync = false;
    long bytes = 0;
    int entries = 0;
    WalAppend next;
    while (bytes < ROUND_BYTES && (next = queue.peek()) != null && wal.allocate(next)) {
      queue.remove();
      wal.append(next.snapshot(), next.entries(), next.hardState());
      round.add(next);
      mustSync |= needsSync(next);
      bytes += bytesOf(next);
      entries += next.entries().size();
    }
    if (round.isEmpty()) {
      return false;
    }
    if (mustSync) {
      wal.makeDurable();
    }
    for (WalAppend written : round) {
      written.done().run();
    }
    round.clear();
    lastRoundEntries = entries;
    wal.cutWhenDue();
    return true;
  }

  /// Whether the last round held only a few entries and nothing is queued. Writer's thread.
  public boolean isLightlyLoaded() {
    return lastRoundEntries <= LIGHT_ROUND_ENTRIES && queue.isEmpty();
  }

  private static long bytesOf(WalAppend append) {
    long bytes = 64;
    for (int at = 0; at < append.entries().size(); at++) {
      bytes += append.entries().get(at).size();
    }
    return bytes;
  }

  /// Writes what is queued, then closes the log. Only when no thread runs [#doWork] any more.
  @Override
  public void close() {
    while (writeAndRelease()) {
      // Each call writes one round.
    }
    stopped.set(true);
    wal.close();
  }
}
