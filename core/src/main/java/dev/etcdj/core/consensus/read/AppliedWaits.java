package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.Timers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/// Runs callbacks when the applied index reaches a given Raft index. While no callback is waiting,
/// the only cost for the apply loop is one volatile read each time the applied index advances. The
/// queue of callbacks is unbounded, so each caller must limit how many callbacks it adds.
public final class AppliedWaits {
  private static final long NONE = Long.MAX_VALUE;

  private record Wait(long index, long order, Runnable ready) {}

  private final LongSupplier appliedIndex;
  // These two are guarded by `synchronized (waits)`.
  private final TreeSet<Wait> waits =
      new TreeSet<>(Comparator.comparingLong(Wait::index).thenComparingLong(Wait::order));
  private long sequence;
  // The lowest Raft index for which a callback is waiting. It is written under the lock, and the
  // apply loop reads it without the lock. No callback is missed: await() writes `lowest` and then
  // reads the applied index, while the apply loop advances the applied index and then reads
  // `lowest`. So at least one of the two threads sees the other's write.
  private volatile long lowest = NONE;

  public AppliedWaits(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /// Runs `ready` when the applied index is at least `index`. If that is already the case, `ready`
  /// runs immediately on this thread. Otherwise it runs later, usually on the apply loop. The wait
  /// has no timeout.
  ///
  /// @return cancels the wait
  public Timers.Handle await(long index, Runnable ready) {
    if (appliedIndex.getAsLong() >= index) {
      ready.run();
      return () -> {};
    }
    Wait wait;
    synchronized (waits) {
      wait = new Wait(index, sequence++, ready);
      waits.add(wait);
      lowest = Math.min(lowest, index);
    }
    applied(appliedIndex.getAsLong());
    return () -> {
      synchronized (waits) {
        waits.remove(wait);
      }
    };
  }

  /// Runs the callbacks that wait for `index` or a lower index. The apply loop calls this method
  /// whenever the applied index advances.
  public void applied(long index) {
    if (lowest > index) {
      return;
    }
    List<Runnable> ready = new ArrayList<>();
    synchronized (waits) {
      while (!waits.isEmpty() && waits.first().index <= index) {
        ready.add(waits.removeFirst().ready);
      }
      lowest = waits.isEmpty() ? NONE : waits.first().index;
    }
    ready.forEach(Runnable::run);
  }
}
