package dev.etcdj.core.consensus.read;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Runs callbacks when the applied index reaches a given index. While no callback waits, it costs
/// the apply loop one volatile read each time the index advances. The queue has no limit, so each
/// caller must limit its own number of waits.
public final class AppliedWaits {
  private static final long NONE = Long.MAX_VALUE;

  private record Wait(long index, Runnable ready) {}

  private final LongSupplier appliedIndex;
  // Guarded by its own monitor.
  private final PriorityQueue<Wait> waits =
      new PriorityQueue<>((a, b) -> Long.compare(a.index, b.index));
  // The lowest awaited index. It is written under the lock, and the apply loop reads it without the
  // lock. A waiter writes it before reading the applied index, and the apply loop advances that
  // index before reading this field, so at least one of them sees the other's write.
  private volatile long lowest = NONE;

  public AppliedWaits(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /// Runs `ready` once the applied index is at least `index`: either immediately on this thread, or
  /// later on the apply loop.
  public void await(long index, Runnable ready) {
    if (appliedIndex.getAsLong() < index) {
      synchronized (waits) {
        waits.add(new Wait(index, ready));
        lowest = Math.min(lowest, index);
      }
      applied(appliedIndex.getAsLong());
    } else {
      ready.run();
    }
  }

  /// Runs the callbacks that wait for `index` or a lower index. The apply loop calls it whenever
  /// the applied index advances.
  public void applied(long index) {
    if (lowest > index) {
      return;
    }
    List<Runnable> ready = new ArrayList<>();
    synchronized (waits) {
      @Nullable Wait first = waits.peek();
      while (first != null && first.index <= index) {
        waits.poll();
        ready.add(first.ready);
        first = waits.peek();
      }
      lowest = first == null ? NONE : first.index;
    }
    ready.forEach(Runnable::run);
  }
}
