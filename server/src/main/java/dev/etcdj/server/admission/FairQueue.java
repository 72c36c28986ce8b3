package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One queue for each [Flow], in a tree whose siblings share equally.
///
/// An [Entry] waits in the queue of its flow, holds a part of some resource, or both. At each level
/// of the tree, the next entry comes from the sibling that holds the least. Siblings that hold the
/// same take turns. A node exists only while it has an entry, so the entries bound the tree.
///
/// Not thread-safe.
public final class FairQueue<T> {
  private final Comparator<Node> leastHeld =
      (a, b) -> a.held != b.held ? Long.compare(a.held, b.held) : Long.compare(a.turn, b.turn);
  private final Comparator<Node> mostQueued =
      (a, b) ->
          a.queued != b.queued ? Long.compare(b.queued, a.queued) : Long.compare(b.turn, a.turn);

  private final Node root = new Node(null, "");
  private long turns;

  /// A user, a segment, a kind of call, or the queue of a connection. Its sums include everything
  /// below it.
  private final class Node {
    final @Nullable Node parent;
    final Object name;
    final Map<Object, Node> children = new HashMap<>();

    /// Null until something waits here, so that an entry that never waits costs less.
    @Nullable Waiting waiting;

    int entries;
    long held;
    long queued;

    /// When the node was made or last served. No two nodes have the same value.
    long turn = turns++;

    Node(@Nullable Node parent, Object name) {
      this.parent = parent;
      this.name = name;
    }

    Waiting waiting() {
      if (waiting == null) {
        waiting = new Waiting();
      }
      return waiting;
    }
  }

  /// A queue has entries. Any other node has children in which something waits, in two orders.
  private final class Waiting {
    final SequencedSet<Entry> entries = new LinkedHashSet<>();
    final TreeSet<Node> byHeld = new TreeSet<>(leastHeld);
    final TreeSet<Node> byQueued = new TreeSet<>(mostQueued);
  }

  /// The place of one item in its flow, until [#close].
  public final class Entry {
    private final Node queue;
    private final T item;
    private long held;

    /// Its weight in the queue; 0 while it does not wait.
    private long queued;

    private Entry(Node queue, T item) {
      this.queue = queue;
      this.item = item;
    }

    public T item() {
      return item;
    }

    /// Joins the end of its queue.
    ///
    /// @param weight above 0; it decides which queue is the longest
    public void enqueue(long weight) {
      queue.waiting().entries.add(this);
      change(held, weight, false);
    }

    /// Leaves its queue, if it waits. Its flow has had a turn.
    void dequeue() {
      if (queued > 0) {
        queue.waiting().entries.remove(this);
        change(held, 0, true);
      }
    }

    /// Sets how much it holds.
    void hold(long amount) {
      change(amount, queued, false);
    }

    /// Whether another entry of its flow and kind waits.
    boolean hasQueue() {
      return queue.parent != null && queue.parent.queued > queued;
    }

    /// Whether its flow, or one that contains it, stays within its share if it gets `amount` more.
    /// The root's share is `total`, and each node divides its share equally among its children.
    boolean isWithinShare(long amount, long total) {
      // A connection has no share of its own.
      for (Node node = queue.parent; node != null && node.parent != null; node = node.parent) {
        if (node.held + amount <= shareOf(node, total)) {
          return true;
        }
      }
      return false;
    }

    /// Gives up its place and what it holds. To be called once.
    public void close() {
      dequeue();
      hold(0);
      for (Node node = queue; node.parent != null; node = node.parent) {
        if (--node.entries == 0) {
          node.parent.children.remove(node.name);
        }
      }
    }

    private void change(long newHeld, long newQueued, boolean served) {
      for (Node node = queue; node != null; node = node.parent) {
        // A sorted set does not notice that an element changes.
        if (node.parent != null && node.queued > 0) {
          node.parent.waiting().byHeld.remove(node);
          node.parent.waiting().byQueued.remove(node);
        }
        node.held += newHeld - held;
        node.queued += newQueued - queued;
        if (served) {
          node.turn = turns++;
        }
        if (node.parent != null && node.queued > 0) {
          node.parent.waiting().byHeld.add(node);
          node.parent.waiting().byQueued.add(node);
        }
      }
      held = newHeld;
      queued = newQueued;
    }
  }

  /// Makes an entry that neither waits nor holds anything.
  ///
  /// @param kind calls of different kinds share as siblings of the flow's segments
  /// @param connection divides what one flow and kind gets, so that clients with the same keys take
  ///     turns. More connections do not get a flow more
  public Entry open(Flow flow, String kind, Object connection, T item) {
    Node node = enter(root, flow.user());
    ByteString rest = flow.prefix();
    for (int end = Flow.prefixLength(rest, 1); end > 0; end = Flow.prefixLength(rest, 1)) {
      node = enter(node, rest.substring(0, end));
      rest = rest.substring(end);
    }
    return new Entry(enter(enter(node, kind), connection), item);
  }

  /// Makes an entry at the end of the queue of `flow`.
  public Entry add(Flow flow, T item) {
    Entry entry = open(flow, "", "", item);
    entry.enqueue(1);
    return entry;
  }

  private Node enter(Node parent, Object name) {
    Node child = parent.children.get(name);
    if (child == null) {
      child = new Node(parent, name);
      parent.children.put(name, child);
    }
    child.entries++;
    return child;
  }

  private long shareOf(Node node, long total) {
    Node parent = node.parent;
    return parent == null ? total : shareOf(parent, total) / parent.children.size();
  }

  /// The entry whose turn it is; null if none waits.
  public @Nullable Entry peek() {
    return peek(_ -> true);
  }

  /// As [#peek()], but it passes over each queue whose first item is not `eligible`.
  @Nullable Entry peek(Predicate<T> eligible) {
    return root.queued == 0 ? null : first(root, eligible);
  }

  private @Nullable Entry first(Node node, Predicate<T> eligible) {
    if (node.children.isEmpty()) {
      Entry entry = node.waiting().entries.getFirst();
      return eligible.test(entry.item) ? entry : null;
    }
    for (Node child : node.waiting().byHeld) {
      Entry entry = first(child, eligible);
      if (entry != null) {
        return entry;
      }
    }
    return null;
  }

  /// The newest entry of the longest queue, which is found by taking the sibling with the most
  /// weight at each level. Something must wait.
  public Entry lastOfLongest() {
    Node node = root;
    while (!node.children.isEmpty()) {
      node = node.waiting().byQueued.first();
    }
    return node.waiting().entries.getLast();
  }

  /// The weight of all entries that wait.
  public long queued() {
    return root.queued;
  }
}
