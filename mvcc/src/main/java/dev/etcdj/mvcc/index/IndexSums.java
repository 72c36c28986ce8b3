package dev.etcdj.mvcc.index;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads the sums of an [IndexView]. A deleted key counts as long as the index has its history.
/// Everything but [#scanKeys] costs O(log n).
public final class IndexSums {
  private final Node root;

  /// @param keys those that exist
  /// @param liveBytes the lengths of these keys and of their values
  /// @param historyBytes the same for superseded puts and for deletions
  public record Sums(long keys, long liveBytes, long historyBytes) {
    public long totalBytes() {
      return liveBytes + historyBytes;
    }

    public Sums minus(Sums other) {
      return new Sums(
          keys - other.keys, liveBytes - other.liveBytes, historyBytes - other.historyBytes);
    }
  }

  public IndexSums(IndexView view) {
    this.root = view.root;
  }

  /// The sums of all keys that are less than `key`, or of all keys if it is null.
  public Sums before(byte @Nullable [] key) {
    if (key == null) {
      return new Sums(root.live, root.liveBytes, root.historyBytes);
    }
    long keys = 0;
    long liveBytes = 0;
    long historyBytes = 0;
    Node node = root;
    while (node instanceof Branch branch) {
      int step = branch.childFor(key);
      for (int i = 0; i < step; i++) {
        Node child = branch.child(i);
        keys += child.live;
        liveBytes += child.liveBytes;
        historyBytes += child.historyBytes;
      }
      node = branch.child(step);
    }
    Leaf leaf = (Leaf) node;
    int end = leaf.lowerBound(key);
    for (int i = 0; i < end; i++) {
      liveBytes += leaf.liveBytesOf(i);
      historyBytes += leaf.historyBytesOf(i);
    }
    return new Sums(keys + leaf.liveBefore(end), liveBytes, historyBytes);
  }

  /// The lengths of `key` and its value; 0 if the key does not exist.
  public long liveBytesOf(byte[] key) {
    Node node = root;
    while (node instanceof Branch branch) {
      node = branch.child(branch.childFor(key));
    }
    Leaf leaf = (Leaf) node;
    LeafKeys.Position position = leaf.keys().search(key);
    return position.found() ? leaf.liveBytesOf(position.at()) : 0;
  }

  /// The key that holds byte `offset`, if the live and history bytes of all keys are put in key
  /// order.
  ///
  /// @param offset less than the total bytes of the index
  public byte[] keyAt(long offset) {
    long left = offset;
    Node node = root;
    while (node instanceof Branch branch) {
      int step = 0;
      while (left >= branch.child(step).totalBytes()) {
        left -= branch.child(step++).totalBytes();
      }
      node = branch.child(step);
    }
    Leaf leaf = (Leaf) node;
    for (int at = 0; ; at++) {
      left -= leaf.liveBytesOf(at) + leaf.historyBytesOf(at);
      if (left < 0) {
        return leaf.keys().get(at);
      }
    }
  }

  /// Visits the keys from `from` on in order, until the visitor returns false.
  public void scanKeys(byte[] from, Predicate<byte[]> visitor) {
    var _ = scanKeys(root, from, visitor);
  }

  private static boolean scanKeys(Node node, byte @Nullable [] from, Predicate<byte[]> visitor) {
    if (node instanceof Branch branch) {
      int first = from == null ? 0 : branch.childFor(from);
      for (int i = first; i < branch.size(); i++) {
        if (!scanKeys(branch.child(i), i == first ? from : null, visitor)) {
          return false;
        }
      }
      return true;
    }
    Leaf leaf = (Leaf) node;
    for (int i = from == null ? 0 : leaf.lowerBound(from); i < leaf.size(); i++) {
      if (!visitor.test(leaf.keys().get(i))) {
        return false;
      }
    }
    return true;
  }
}
