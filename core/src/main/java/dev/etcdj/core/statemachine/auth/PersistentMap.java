package dev.etcdj.core.statemachine.auth;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An immutable map that is sorted by the UTF-8 bytes of its keys. A change returns a new map,
/// which shares all but O(log n) nodes with the old one. It is a weight-balanced tree, with the
/// parameters (3, 2) of Hirai and Yamamoto.
final class PersistentMap<V> extends AbstractMap<String, V> {
  private record Node<V>(
      String key, V value, @Nullable Node<V> left, @Nullable Node<V> right, int size) {
    Node<V> with(@Nullable Node<V> newLeft, @Nullable Node<V> newRight) {
      return new Node<>(key, value, newLeft, newRight, weight(newLeft) + weight(newRight) - 1);
    }
  }

  private final @Nullable Node<V> root;

  PersistentMap() {
    this(null);
  }

  private PersistentMap(@Nullable Node<V> root) {
    this.root = root;
  }

  /// Compares by code points, which gives the order of the UTF-8 bytes.
  static int compare(String a, String b) {
    for (int i = 0; i < a.length() && i < b.length(); i++) {
      if (a.charAt(i) != b.charAt(i)) {
        return Integer.compare(a.codePointAt(i), b.codePointAt(i));
      }
    }
    return Integer.compare(a.length(), b.length());
  }

  /// Returns a map in which `key` has `value`, or is absent if `value` is null.
  PersistentMap<V> with(String key, @Nullable V value) {
    return new PersistentMap<>(update(root, key, value));
  }

  private static <V> @Nullable Node<V> update(
      @Nullable Node<V> node, String key, @Nullable V value) {
    if (node == null) {
      return value == null ? null : new Node<>(key, value, null, null, 1);
    }
    int order = compare(key, node.key);
    if (order != 0) {
      return order < 0
          ? balance(node, update(node.left, key, value), node.right)
          : balance(node, node.left, update(node.right, key, value));
    }
    if (value != null) {
      return new Node<>(node.key, value, node.left, node.right, node.size);
    }
    Node<V> next = node.right;
    if (next == null) {
      return node.left;
    }
    while (next.left != null) {
      next = next.left;
    }
    return balance(next, node.left, update(node.right, next.key, null));
  }

  /// Joins the entry of `top` with two subtrees that one change may have put out of balance.
  private static <V> Node<V> balance(Node<V> top, @Nullable Node<V> left, @Nullable Node<V> right) {
    if (right != null && weight(right) > 3 * weight(left)) {
      Node<V> inner = right.left;
      return inner == null || weight(inner) < 2 * weight(right.right)
          ? right.with(top.with(left, inner), right.right)
          : inner.with(top.with(left, inner.left), right.with(inner.right, right.right));
    }
    if (left != null && weight(left) > 3 * weight(right)) {
      Node<V> inner = left.right;
      return inner == null || weight(inner) < 2 * weight(left.left)
          ? left.with(left.left, top.with(inner, right))
          : inner.with(left.with(left.left, inner.left), top.with(inner.right, right));
    }
    return top.with(left, right);
  }

  private static int weight(@Nullable Node<?> node) {
    return node == null ? 1 : node.size + 1;
  }

  @Override
  public @Nullable V get(@Nullable Object key) {
    if (key instanceof String name) {
      for (Node<V> node = root; node != null; ) {
        int order = compare(name, node.key);
        if (order == 0) {
          return node.value;
        }
        node = order < 0 ? node.left : node.right;
      }
    }
    return null;
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return get(key) != null;
  }

  @Override
  public Set<Map.Entry<String, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return weight(root) - 1;
      }

      @Override
      public Iterator<Map.Entry<String, V>> iterator() {
        return new InOrder<>(root);
      }
    };
  }

  private static final class InOrder<V> implements Iterator<Map.Entry<String, V>> {
    private final Deque<Node<V>> path = new ArrayDeque<>();

    InOrder(@Nullable Node<V> root) {
      descend(root);
    }

    private void descend(@Nullable Node<V> from) {
      for (Node<V> node = from; node != null; node = node.left) {
        path.push(node);
      }
    }

    @Override
    public boolean hasNext() {
      return !path.isEmpty();
    }

    @Override
    public Map.Entry<String, V> next() {
      Node<V> node = path.pop();
      descend(node.right);
      return Map.entry(node.key, node.value);
    }
  }
}
