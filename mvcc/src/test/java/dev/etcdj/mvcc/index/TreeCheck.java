package dev.etcdj.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The tree's invariants: keys ascend and lie where separators say, each shares all it can
/// with the key before it, no node is overfull, live counts and bytes add up, no change is newer
/// than `maxMod`, all leaves are equally deep.
final class TreeCheck {
  int keys;
  int historyRows;
  private long bytes;
  private int leafDepth = -1;
  private byte @Nullable [] last;

  static TreeCheck of(IndexView view) {
    TreeCheck check = new TreeCheck();
    check.visit(view.root, 0, null, null);
    assertEquals(check.bytes, view.bytes());
    return check;
  }

  private void visit(Node node, int depth, byte @Nullable [] from, byte @Nullable [] to) {
    switch (node) {
      case Leaf leaf -> leaf(leaf, depth, from, to);
      case Branch branch -> branch(branch, depth, from, to);
    }
  }

  private void branch(Branch branch, int depth, byte @Nullable [] from, byte @Nullable [] to) {
    assertTrue(branch.size() > 0 && branch.size() <= Branch.MAX_CHILDREN);
    int live = 0;
    long liveBytes = 0;
    long historyBytes = 0;
    for (int i = 0; i < branch.size(); i++) {
      Node child = branch.child(i);
      bytes += i == 0 ? 0 : KeyIndex.bytesOfSeparator(branch.lowerBoundOf(i).length);
      live += child.live;
      liveBytes += child.liveBytes;
      historyBytes += child.historyBytes;
      assertEquals(live, branch.liveBefore(i + 1));
      assertTrue(child.maxMod <= branch.maxMod);
      visit(
          child,
          depth + 1,
          i == 0 ? from : branch.lowerBoundOf(i),
          i + 1 == branch.size() ? to : branch.lowerBoundOf(i + 1));
    }
    assertEquals(live, branch.live);
    assertEquals(liveBytes, branch.liveBytes);
    assertEquals(historyBytes, branch.historyBytes);
  }

  private void leaf(Leaf leaf, int depth, byte @Nullable [] from, byte @Nullable [] to) {
    assertTrue(leafDepth < 0 || depth == leafDepth);
    leafDepth = depth;
    bytes += leaf.bytes();
    assertTrue(leaf.size() > 0 || depth == 0);
    assertTrue(leaf.size() <= Leaf.MAX_ENTRIES);
    assertEquals(IntStream.range(0, leaf.size()).filter(leaf::isLive).count(), leaf.live);
    assertEquals(
        IntStream.range(0, leaf.size()).mapToLong(leaf::liveBytesOf).sum(), leaf.liveBytes);
    assertEquals(
        IntStream.range(0, leaf.size()).mapToLong(leaf::historyBytesOf).sum(), leaf.historyBytes);
    for (int i = 0; i < leaf.size(); i++) {
      byte[] key = leaf.keys().get(i);
      int shared = i == 0 ? 0 : Math.min(Arrays.mismatch(last, key), LeafKeys.MAX_SHARED);
      assertEquals(shared, leaf.keys().shared(i));
      assertTrue(last == null || Arrays.compareUnsigned(last, key) < 0);
      assertTrue(from == null || Arrays.compareUnsigned(from, key) <= 0);
      assertTrue(to == null || Arrays.compareUnsigned(key, to) < 0);
      assertTrue(leaf.get(i, LeafRows.MOD) <= leaf.maxMod);
      assertTrue(leaf.get(i, LeafRows.DELETED) <= leaf.maxMod);
      KeyHistory history = leaf.history(i);
      historyRows += history == null ? 0 : history.count();
      keys++;
      last = key;
    }
  }
}
