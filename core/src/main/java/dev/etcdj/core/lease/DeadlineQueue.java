package dev.etcdj.core.lease;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A binary min-heap of lease deadlines, ordered by `dueNanos`. Each deadline stores its own index
/// in the heap, so the deadline of a revoked lease can be removed in O(log n). Not thread-safe.
final class DeadlineQueue {
  private @Nullable LeaseDeadline[] heap = new LeaseDeadline[64];
  private int size;

  @Nullable LeaseDeadline first() {
    return size == 0 ? null : heap[0];
  }

  /// Adds `deadline` to the heap. If it is already in the heap, moves it to the position for its
  /// current `dueNanos`.
  void put(LeaseDeadline deadline) {
    if (deadline.position < 0) {
      if (size == heap.length) {
        heap = Arrays.copyOf(heap, size * 2);
      }
      deadline.position = size;
      heap[size++] = deadline;
    }
    if (!siftUp(deadline)) {
      siftDown(deadline);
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
      if (!siftUp(last)) {
        siftDown(last);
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

  private boolean siftUp(LeaseDeadline deadline) {
    int index = deadline.position;
    boolean moved = false;
    while (index > 0 && before(deadline, at(index - 1 >>> 1))) {
      index = swap(index, index - 1 >>> 1);
      moved = true;
    }
    return moved;
  }

  private void siftDown(LeaseDeadline deadline) {
    int index = deadline.position;
    while (2 * index + 1 < size) {
      int child = 2 * index + 1;
      if (child + 1 < size && before(at(child + 1), at(child))) {
        child++;
      }
      if (!before(at(child), deadline)) {
        return;
      }
      index = swap(index, child);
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
