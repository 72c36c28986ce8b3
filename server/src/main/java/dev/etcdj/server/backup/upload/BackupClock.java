package dev.etcdj.server.backup.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.backup.archive.LogHeader.ClockRun;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Gives entries their wall-clock times, and tells when such a time cannot be trusted: the clock
/// has jumped, or the member applies the entry long after the cluster committed it. Thread-safe.
final class BackupClock {
  /// With a longer pause between two ticks, the member may have missed entries.
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final BackupSource member;
  private final LongSupplier nanoClock;
  private final InstantSource wallClock;

  @GuardedBy("this")
  private Reading last;

  @GuardedBy("this")
  private long tickNanos;

  /// Begun after the last pause or change of leader; null if there was no leader since.
  @GuardedBy("this")
  private @Nullable CompletableFuture<?> catchUp;

  @GuardedBy("this")
  private long leaderChanges;

  /// @param jumps how often the wall clock has jumped since the member started
  record Reading(long millis, long nanos, int jumps) {}

  BackupClock(BackupSource member, LongSupplier nanoClock, InstantSource wallClock) {
    this.member = member;
    this.nanoClock = nanoClock;
    this.wallClock = wallClock;
    this.last = new Reading(wallClock.millis(), nanoClock.getAsLong(), 0);
  }

  long nanos() {
    return nanoClock.getAsLong();
  }

  synchronized Reading read() {
    long millis = wallClock.millis();
    long nanos = nanoClock.getAsLong();
    long expected = last.millis + TimeUnit.NANOSECONDS.toMillis(nanos - last.nanos);
    boolean hasJumped = Math.abs(millis - expected) > ClockRun.TOLERANCE_MILLIS;
    last = new Reading(millis, nanos, last.jumps + (hasJumped ? 1 : 0));
    return last;
  }

  /// One thread calls it about twice a second. It does not block.
  void tick() {
    RaftView view = member.view();
    synchronized (this) {
      boolean isKept = isValid(view) && catchUp != null && !catchUp.isCompletedExceptionally();
      catchUp = isKept ? catchUp : null;
      tickNanos = read().nanos;
      leaderChanges = view.leaderChanges();
      if (isKept || !view.hasLeader()) {
        return;
      }
    }
    CompletableFuture<?> begun = member.catchUp();
    synchronized (this) {
      catchUp = begun;
    }
  }

  /// Whether this member applies entries as the cluster commits them.
  synchronized boolean isCurrent() {
    return isValid(member.view())
        && catchUp != null
        && catchUp.isDone()
        && !catchUp.isCompletedExceptionally();
  }

  @GuardedBy("this")
  private boolean isValid(RaftView view) {
    return view.hasLeader()
        && view.leaderChanges() == leaderChanges
        && nanos() - tickNanos <= PAUSE_NANOS;
  }

  /// Whether the cluster may have committed `applied` long ago.
  boolean isLate(Entry applied) {
    RaftView view = member.view();
    return !(view.isLeader() && view.term() == applied.term()) && !isCurrent();
  }
}
