package dev.etcdj.mvcc.compaction;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackgroundPacer;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltPages;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.proto.check.OwnedBy;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Removes superseded rows behind the compacted revision, one compaction at a time, a slice of rows
/// per step. While the backend commits, slices are spaced out, so that removals do not fill the one
/// memtable that writers have left. The [BackgroundPacer] and [CompactionPace] slow it down
/// further, unless the next compaction is already waiting.
///
/// At most one compaction waits behind the running one, and a later one replaces it: the later one
/// removes all that the earlier would have, and only a compaction whose predecessor had finished
/// leaves a hash (KV-114), so nothing is lost. A client that compacts in a loop queues nothing.
public final class Compactor {
  /// The backend does not report the end of a commit, so the compactor checks this often.
  private static final long POLL_NANOS = 1_000_000;

  /// Longest wait for a commit while the backend has room: under a load that keeps it committing,
  /// compaction must still go on.
  private static final long MAX_COMMIT_WAIT_NANOS = 10_000_000;

  /// A slice ends after this long, however few rows it has walked: a thousand can be a gigabyte,
  /// and their view would stay open, and their processor taken, for a second.
  private static final long SLICE_NANOS = 5_000_000;

  private final Backend backend;
  private final Supplier<IndexView> index;
  private final LongSupplier storeRevision;
  private final Listener listener;
  private final int batchLimit;
  private final long sleepNanos;
  private final LongSupplier nanoClock;
  private final Runnable wake;

  private final AtomicReference<@Nullable Job> waiting = new AtomicReference<>();

  private final Set<Hold> holds = ConcurrentHashMap.newKeySet();

  /// Newest revision whose compaction is done, -1 for none. Written by the agent; read by the apply
  /// loop, which prunes the index up to it.
  private volatile long finished;

  /// Done when all that was scheduled so far is. Apply loop writes, any thread reads.
  private volatile CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

  @OwnedBy("compaction")
  private @Nullable CompactionRun running;

  @OwnedBy("compaction")
  private final BackgroundPacer.Job paced;

  @OwnedBy("compaction")
  private long runBeganNanos;

  @OwnedBy("compaction")
  private long commitWaitEndNanos;

  /// When the next slice may run. Written by the agent, read by its runner.
  private volatile long dueNanos;

  /// Is told how compactions go, on the agent's thread.
  public interface Listener {
    /// The compaction at `revision` begins.
    void started(long revision);

    /// A slice was done.
    void sliced(long nanos, int removedRevisions);

    /// A completed compaction has a hash (KV-114).
    ///
    /// @param hash over the rows walked, as HashKV of `revision` relative to `previous`
    /// @param previous compacted revision before this one
    void hashed(int hash, long previous, long revision);

    /// A compaction has walked all rows up to its revision.
    ///
    /// @param removedRowBytes see [BboltPages#rowBytes(int, int)]
    void measured(BboltPages kept, long removedRowBytes);

    /// A compaction is complete.
    ///
    /// @param nanos since its first slice began
    void finished(long revision, long nanos);
  }

  /// @param previous compacted revision before this one
  /// @param hashed whether the predecessor had finished, so that this one's hash means something
  record Job(long revision, long previous, boolean hashed, CompletableFuture<Void> done) {}

  /// Keeps compactions above a revision from starting. Any thread.
  public final class Hold {
    private final long revision;

    private Hold(long revision) {
      this.revision = revision;
    }

    /// Whether a compaction waits that this hold keeps from starting.
    public boolean delaysCompaction() {
      Job next = waiting.get();
      return next != null && next.revision > revision;
    }

    public void release() {
      if (holds.remove(this)) {
        wake.run();
      }
    }
  }

  /// @param index the newest published index
  /// @param storeRevision the current revision, by which the compactor sees that clients write
  /// @param finished revision of the newest finished compaction, -1 for none
  public Compactor(
      Backend backend,
      Supplier<IndexView> index,
      LongSupplier storeRevision,
      Listener listener,
      int batchLimit,
      long sleepNanos,
      LongSupplier nanoClock,
      Runnable wake,
      long finished) {
    this.backend = backend;
    this.paced = backend.pacer().newJob();
    this.index = index;
    this.storeRevision = storeRevision;
    this.listener = listener;
    this.batchLimit = batchLimit;
    this.sleepNanos = sleepNanos;
    this.nanoClock = nanoClock;
    this.wake = wake;
    this.finished = finished;
    this.dueNanos = nanoClock.getAsLong();
  }

  /// Marks the compaction at `revision` as scheduled in `batch`, and queues it once that is
  /// published. Removals are published after the mark, then, and the log entry that asked for them,
  /// so that no crash leaves a disk that lacks rows but not the reason. Apply loop only.
  ///
  /// @param previous compacted revision before
  /// @return completed when the work is done: its rows are gone for all readers, durable with the
  ///     store's next commit; exceptionally by [#end]
  public CompletableFuture<Void> schedule(long revision, long previous, WriteBatch batch) {
    Job job = new Job(revision, previous, previous == finished, new CompletableFuture<>());
    CompactionMarks.putScheduled(batch, revision);
    batch.whenPublished(() -> queue(job));
    last = job.done;
    return job.done;
  }

  private void queue(Job job) {
    waiting.accumulateAndGet(job, Compactor::merge);
    wake.run();
  }

  /// Keeps every compaction that is scheduled from now on waiting until the hold is released. Off
  /// the apply loop, the caller must check afterwards that `compacted` is still the newest.
  ///
  /// @param compacted the revision of the newest compaction that is scheduled, -1 for none
  public Hold holdAfter(long compacted) {
    Hold hold = new Hold(compacted);
    holds.add(hold);
    return hold;
  }

  /// The highest revision that the holds allow. Read the waiting job first: the holds that concern
  /// it were added before it was queued.
  private long allowedRevision() {
    return holds.stream().mapToLong(hold -> hold.revision).min().orElse(Long.MAX_VALUE);
  }

  /// Takes the waiting job, or the part of it that the holds allow: holds that overlap each other
  /// without end must not stop compaction for good.
  private @Nullable Job takeNext() {
    while (true) {
      Job next = waiting.get();
      long allowed = allowedRevision();
      if (next != null && next.revision > allowed) {
        return allowed > finished
            ? new Job(allowed, finished, false, new CompletableFuture<>())
            : null;
      }
      if (waiting.compareAndSet(next, null)) {
        return next;
      }
    }
  }

  /// Goes on with a compaction that a crash interrupted. Before the agent runs.
  public void resume(long revision) {
    last = new CompletableFuture<>();
    queue(new Job(revision, finished, false, last));
  }

  private static @Nullable Job merge(@Nullable Job earlier, @Nullable Job later) {
    if (earlier == null || later == null) {
      return later;
    }
    var _ =
        later.done.whenComplete(
            (_, failure) -> {
              if (failure == null) {
                earlier.done.complete(null);
              } else {
                earlier.done.completeExceptionally(failure);
              }
            });
    return new Job(later.revision, later.previous, false, later.done);
  }

  /// Fails everybody who waits for a compaction that is not done, with `why`: nothing goes on here.
  /// What is left to do is resumed by whoever opens the store next. On the apply loop, when the
  /// agent does not run any more.
  public void end(RuntimeException why) {
    CompactionRun run = running;
    Job next = waiting.getAndSet(null);
    running = null;
    if (run != null) {
      run.job().done.completeExceptionally(why);
    }
    if (next != null) {
      next.done.completeExceptionally(why);
    }
    last.completeExceptionally(why); // its write batch may never have been published
  }

  /// Newest revision whose compaction is done, -1 for none.
  public long finished() {
    return finished;
  }

  /// Completes when everything scheduled so far is done, not yet durable; exceptionally when this
  /// has ended before.
  public CompletableFuture<Void> idle() {
    return last;
  }

  /// One slice, when due. The agent's thread only.
  public boolean doWork() {
    CompactionRun run = running;
    if (run == null) {
      Job next = takeNext();
      if (next == null) {
        return false;
      }
      runBeganNanos = nanoClock.getAsLong();
      run =
          new CompactionRun(
              backend, next, new CompactionPace(backend, storeRevision, runBeganNanos));
      commitWaitEndNanos = runBeganNanos;
      running = run;
      listener.started(next.revision);
    }
    long began = nanoClock.getAsLong();
    if (began - dueNanos < 0) {
      return false;
    }
    boolean urgent = waiting.get() != null;
    boolean throttled = run.pace().hasWriters(began) && !urgent;
    boolean waits =
        !backend.hasRoom()
            || (throttled && run.pace().awaitsCommit())
            || (backend.isCommitting() && began - commitWaitEndNanos < 0);
    long maxRemovals = waits ? 0 : backend.removalsLeft();
    if (maxRemovals == 0 || (!urgent && !paced.tryBeginSlice())) {
      dueNanos = began + POLL_NANOS;
      return false;
    }
    boolean more =
        run.slice(
            index.get(),
            batchLimit,
            maxRemovals,
            () -> nanoClock.getAsLong() - began < SLICE_NANOS);
    long now = nanoClock.getAsLong();
    listener.sliced(now - began, run.removed());
    if (throttled) {
      run.pace().count(run.removed());
    }
    if (!urgent) {
      paced.endSlice();
    }
    // The pause stands between two slices of one compaction (KV-104). The next compaction does not
    // wait for it: whether it leaves a hash depends on this one having finished.
    dueNanos = more ? now + sleepNanos : now;
    commitWaitEndNanos = now + MAX_COMMIT_WAIT_NANOS;
    if (!more) {
      finish(run);
    }
    return true;
  }

  /// Nanoseconds until [#doWork] has something to do, [Long#MAX_VALUE] for nothing at all. The
  /// agent's thread only.
  public long nanosUntilDue() {
    if (running == null && (waiting.get() == null || allowedRevision() <= finished)) {
      return Long.MAX_VALUE;
    }
    return Math.max(0, dueNanos - nanoClock.getAsLong());
  }

  private void finish(CompactionRun run) {
    Job job = run.job();
    WriteBatch batch = backend.begin();
    CompactionMarks.putFinished(batch, job.revision);
    batch.publish();
    if (job.hashed) {
      listener.hashed(run.hash(), job.previous, job.revision);
    }
    listener.measured(run.keptPages(), run.removedRowBytes());
    finished = job.revision;
    running = null;
    listener.finished(job.revision, nanoClock.getAsLong() - runBeganNanos);
    job.done.complete(null);
  }
}
