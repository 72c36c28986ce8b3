package dev.etcdj.core.lease;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Deadlines by the time they are due: a binary heap whose members know their place, so that a
/// revoked one leaves in O(log n) and nothing dead is kept. Not thread-safe.
final class DeadlineQueue {
  private @Nullable LeaseDeadline[] heap = new LeaseDeadline[64];
  private int size;

  @Nullable LeaseDeadline first() {
    return size == 0 ? null : heap[0];
  }

  /// Adds `deadline`, or moves it after its `dueNanos` changed.
  void put(LeaseDeadline deadline) {
    if (deadline.position < 0) {
      if (size == heap.length) {
        heap = Arrays.copyOf(heap, size * 2);
      }
      deadline.position = size;
      heap[size++] = deadline;
    }
    if (!up(deadline)) {
      down(deadline);
    }
  }

  void remove(LeaseDeadline deadline) {
    int hole = deadline.position;
    if (hole < 0) {
      return;
    }
    deadline.position = -1;
    LeaseDeadline last = at(--size);
    heap[size] = null;
    if (last != deadline) {
      last.position = hole;
      heap[hole] = last;
      if (!up(last)) {
        down(last);
      }
    }
  }

  void clear() {
    for (int i = 0; i < size; i++) {
      at(i).position = -1;
      heap[i] = null;
    }
    size = 0;
  }

  private boolean up(LeaseDeadline deadline) {
    int at = deadline.position;
    boolean moved = false;
    while (at > 0 && before(deadline, at(at - 1 >>> 1))) {
      at = swap(at, at - 1 >>> 1);
      moved = true;
    }
    return moved;
  }

  private void down(LeaseDeadline deadline) {
    int at = deadline.position;
    while (2 * at + 1 < size) {
      int child = 2 * at + 1;
      if (child + 1 < size && before(at(child + 1), at(child))) {
        child++;
      }
      if (!before(at(child), deadline)) {
        return;
      }
      at = swap(at, child);
    }
  }

  private int swap(int from, int to) {
    LeaseDeadline a = at(from);
    LeaseDeadline b = at(to);
    heap[to] = a;
    heap[from] = b;
    a.position = to;
    b.position = from;
    return to;
  }

  private static boolean before(LeaseDeadline a, LeaseDeadline b) {
    return a.dueNanos - b.dueNanos < 0;
  }

  private LeaseDeadline at(int index) {
    LeaseDeadline deadline = heap[index];
    if (deadline == null) {
      throw new IllegalStateException("hole at " + index);
    }
    return deadline;
  }
}
