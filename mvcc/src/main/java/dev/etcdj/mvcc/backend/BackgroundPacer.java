package dev.etcdj.mvcc.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Makes a store's background work yield to writes: snapshots, hashes, compaction and
/// defragmentation.
///
/// The work runs in short slices. After a slice it pauses until no write waits for this member's
/// disk or CPU, but for at most four times as long as the slice took. So it gets all the idle time,
/// and a fifth of the time under contention, which concurrent jobs share.
///
/// Thread-safe.
public final class BackgroundPacer {
  /// A job that pauses checks this often whether it may go on.
  private static final long POLL_NANOS = 200_000;

  private static final int PAUSE_PER_SLICE = 4;

  /// A longer slice has mostly waited, for example for the receiver of a snapshot.
  private static final long MAX_SLICE_NANOS = 25_000_000;

  private final LongSupplier nanoClock;

  /// Set once by the member as it starts; read by every job.
  private volatile BooleanSupplier writesInProgress = () -> false;

  /// When the pauses that all jobs have earned so far are over.
  @GuardedBy("this")
  private long pausesEndNanos;

  /// Creates a pacer that never pauses until [#yieldTo] is called.
  public BackgroundPacer(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.pausesEndNanos = nanoClock.getAsLong();
  }

  /// @param writesInProgress must be cheap and thread-safe
  public void yieldTo(BooleanSupplier writesInProgress) {
    this.writesInProgress = writesInProgress;
  }

  /// Begins a job and its first slice.
  public Job newJob() {
    return new Job();
  }

  private synchronized long addPause(long nowNanos, long sliceNanos) {
    long pause = PAUSE_PER_SLICE * Math.min(sliceNanos, MAX_SLICE_NANOS);
    pausesEndNanos = nowNanos + Math.max(0, pausesEndNanos - nowNanos) + pause;
    return pausesEndNanos;
  }

  private synchronized void clearPauses(long nowNanos) {
    pausesEndNanos = nowNanos;
  }

  /// One walk over the store. One thread at a time.
  public final class Job {
    private long sliceBeganNanos = nanoClock.getAsLong();
    private long resumeNanos = sliceBeganNanos;

    private Job() {}

    /// Ends a slice, and blocks until the next one may begin. The caller must hold no lock and no
    /// read transaction.
    public void pause() {
      endSlice();
      // The count ends the pause if the clock stands still, as an embedded member's can.
      long polls = (resumeNanos - nanoClock.getAsLong()) / POLL_NANOS;
      while (!tryBeginSlice() && polls-- > 0) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      sliceBeganNanos = nanoClock.getAsLong();
    }

    /// Ends a slice of a job that must not block.
    public void endSlice() {
      long now = nanoClock.getAsLong();
      resumeNanos = addPause(now, now - sliceBeganNanos);
    }

    /// Begins the next slice if the pause is over.
    public boolean tryBeginSlice() {
      long now = nanoClock.getAsLong();
      if (!writesInProgress.getAsBoolean()) {
        clearPauses(now);
      } else if (now - resumeNanos < 0) {
        return false;
      }
      sliceBeganNanos = now;
      return true;
    }
  }
}
