package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import org.jspecify.annotations.Nullable;

/// Marks that a stream holds, first in, first out. They are linked through themselves, so the
/// queue allocates nothing.
@OwnedBy("event-loop")
final class MarksQueue {
  private @Nullable Marks head;
  private @Nullable Marks tail;

  boolean isEmpty() {
    return head == null;
  }

  void add(Marks marks) {
    marks.link = null;
    if (tail == null) {
      head = marks;
    } else {
      tail.link = marks;
    }
    tail = marks;
  }

  @Nullable Marks poll() {
    Marks first = head;
    if (first != null) {
      head = first.link;
      first.link = null;
      if (head == null) {
        tail = null;
      }
    }
    return first;
  }

  /// Appends all of `other`, which is empty afterwards.
  void addAll(MarksQueue other) {
    for (Marks each = other.poll(); each != null; each = other.poll()) {
      add(each);
    }
  }

  /// Removes the marks of cancelled watchers.
  void dropCancelled() {
    MarksQueue kept = new MarksQueue();
    for (Marks each = poll(); each != null; each = poll()) {
      if (!each.watcher.cancelled) {
        kept.add(each);
      }
    }
    addAll(kept);
  }

  /// Appends a stack in the order in which it was pushed.
  void addStack(@Nullable Marks newest) {
    if (newest == null) {
      return;
    }
    Marks oldest = null;
    for (Marks each = newest; each != null; ) {
      Marks below = each.link;
      each.link = oldest;
      oldest = each;
      each = below;
    }
    if (tail == null) {
      head = oldest;
    } else {
      tail.link = oldest;
    }
    tail = newest;
  }
}
