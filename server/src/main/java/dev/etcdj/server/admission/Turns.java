package dev.etcdj.server.admission;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What waits, in an order in which owners take turns: one that has much waiting does not make the
/// others wait for all of it. Not thread-safe.
///
/// Invariant: an owner is in `order` once while something of his waits.
final class Turns<T> {
  private final Map<Object, Set<T>> byOwner = new HashMap<>();
  private final Queue<Object> order = new ArrayDeque<>();
  private int size;

  public void add(Object owner, T item) {
    Set<T> waiting = byOwner.get(owner);
    if (waiting == null) {
      waiting = new LinkedHashSet<>();
      byOwner.put(owner, waiting);
      order.add(owner);
    }
    if (waiting.add(item)) {
      size++;
    }
  }

  /// Whose turn it is, null when nothing waits.
  public @Nullable T peek() {
    Object owner = order.peek();
    Set<T> waiting = owner == null ? null : byOwner.get(owner);
    return waiting == null ? null : waiting.iterator().next();
  }

  /// Takes what [#peek] shows.
  public @Nullable T poll() {
    Object owner = order.poll();
    Set<T> waiting = owner == null ? null : byOwner.get(owner);
    if (owner == null || waiting == null) {
      return null;
    }
    T next = waiting.iterator().next();
    waiting.remove(next);
    size--;
    if (waiting.isEmpty()) {
      byOwner.remove(owner);
    } else {
      order.add(owner);
    }
    return next;
  }

  /// Takes `item` out, if it still waits.
  public void remove(Object owner, T item) {
    Set<T> waiting = byOwner.get(owner);
    if (waiting == null || !waiting.remove(item)) {
      return;
    }
    size--;
    if (waiting.isEmpty()) {
      byOwner.remove(owner);
      order.remove(owner);
    }
  }

  public int size() {
    return size;
  }
}
