package dev.etcdj.mvcc.index;

import static dev.etcdj.mvcc.index.LeafRows.CREATE;
import static dev.etcdj.mvcc.index.LeafRows.MOD;
import static dev.etcdj.mvcc.index.LeafRows.SUB;
import static dev.etcdj.mvcc.index.LeafRows.VERSION;

import dev.etcdj.mvcc.index.LeafKeys.Position;
import dev.etcdj.proto.check.OwnedBy;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The writer's side of the index: a B+tree that is copied where it changes. [#freeze] hands the
/// present tree to readers and opens a new epoch; from then on the first change below a node copies
/// that node, further ones in the same epoch change the copy in place. So one transaction copies
/// each path once, however many keys it writes.
///
/// [IndexView]s that it froze are for any thread.
@OwnedBy("apply-loop")
public final class KeyIndex {
  /// What a superseded change takes on average, spare room included.
  public static final int BYTES_PER_CHANGE = 6;

  /// The longest prefix that a key can share with the key before it.
  public static final int MAX_SHARED_BYTES = LeafKeys.MAX_SHARED;

  private static final int MAX_DEPTH = 16;

  /// Below this a node is merged into a neighbour, if the two then fill at most three quarters.
  private static final int MIN_FILL = Leaf.MAX_ENTRIES / 4;

  private static final int MERGED_FILL = Leaf.MAX_ENTRIES * 3 / 4;

  /// [Leaf#ENTRY_BYTES] covers a separator up to this length.
  private static final int SHORT_SEPARATOR_BYTES = 128;

  /// The size of G1's regions in a small heap.
  private static final long REGION_BYTES = 1 << 20;

  private Node root = Leaf.EMPTY;
  private long epoch;

  /// What the leaves and their separators take in memory.
  private long bytes;

  /// Where the last descent went: `path[i]` took child `steps[i]`, and ended in `leaf`.
  private final Branch[] path = new Branch[MAX_DEPTH];

  private final int[] steps = new int[MAX_DEPTH];
  private int depth;
  private Leaf leaf = Leaf.EMPTY;

  /// The sums of `leaf` that the branches of `path` include.
  private long countedLiveBytes;

  private long countedHistoryBytes;

  /// Whether that is still the way to `leaf`: nothing was split or merged since.
  private boolean pathHolds;

  /// Where the next prune step goes on; null when no pass is under way.
  private byte @Nullable [] pruneFrom;

  private long pruneRevision;

  /// What a put did to its key's generation.
  ///
  /// @param create main revision that began the generation
  /// @param version puts in the generation, this one included
  /// @param previousMain main revision of the put before it in the generation, 0 for none
  public record Put(long create, long version, long previousMain, int previousSub) {
    /// Whether the key did not exist before.
    public boolean created() {
      return version == 1;
    }
  }

  /// Records a put of `key` at a revision greater than all before.
  ///
  /// @param length of the value
  public Put put(byte[] key, long main, int sub, int length) {
    descend(key);
    Position position = leaf.keys().search(key);
    int at = position.at();
    if (!position.found()) {
      insert(position, key, main, sub, main, 1, length);
      return new Put(main, 1, 0, 0);
    }
    Put put =
        leaf.isLive(at)
            ? new Put(
                leaf.get(at, CREATE),
                leaf.get(at, VERSION) + 1,
                leaf.get(at, MOD),
                (int) leaf.get(at, SUB))
            : new Put(main, 1, 0, 0);
    supersede(at, main, sub, put.create, put.version, length);
    return put;
  }

  /// Records the deletion of `key`.
  ///
  /// @return false, with nothing changed, if the key does not exist
  public boolean delete(byte[] key, long main, int sub) {
    descend(key);
    Position position = leaf.keys().search(key);
    if (!position.found() || !leaf.isLive(position.at())) {
      return false;
    }
    supersede(position.at(), main, sub, 0, 0, 0);
    return true;
  }

  /// Records a stored change while the index is rebuilt; `version` 0 for a tombstone. Where changes
  /// are missing before it, they have been compacted, and nothing older can be read.
  ///
  /// @param length of the value; 0 for a tombstone
  public void load(byte[] key, long main, int sub, long create, long version, int length) {
    descend(key);
    Position position = leaf.keys().search(key);
    int at = position.at();
    if (!position.found()) {
      insert(position, key, main, sub, create, version, length);
    } else if (KeyHistory.continues(
        leaf.get(at, CREATE), leaf.isLive(at) ? leaf.get(at, VERSION) : 0, create, version)) {
      supersede(at, main, sub, create, version, length);
    } else {
      leaf = leaf.owned(epoch);
      bytes += leaf.replace(at, main, sub, create, version, length);
      climb(null, null, false);
    }
  }

  /// Drops all keys. Only [#freeze] may follow. [#bytes] stays, for the index that replaces this.
  public void discard() {
    root = leaf = Leaf.EMPTY;
    Arrays.fill(path, null);
  }

  /// Gives back the room that rebuilding left in the leaves.
  public void trim() {
    trim(root);
  }

  /// What a key takes if it shares no prefix, without [#BYTES_PER_CHANGE] for each change in its
  /// history.
  ///
  /// @param changed whether it has a history: a change before its newest put
  public static long bytesOfKey(int keyLength, boolean changed) {
    return Leaf.ENTRY_BYTES + bytesOfArray(keyLength) + (changed ? KeyHistory.FIXED_BYTES : 0);
  }

  /// An estimate of a key's part of what each leaf stores whole: its first key and its separator.
  ///
  /// @param commonLength of the prefix that it shares with its neighbours
  public static double boundaryBytesOfKey(int keyLength, int commonLength) {
    int suffixLength = Math.max(1, keyLength - Math.min(commonLength, MAX_SHARED_BYTES));
    int keysInFullLeaf =
        Leaf.fits(Leaf.MAX_ENTRIES, (long) Leaf.MAX_ENTRIES * suffixLength)
            ? Leaf.MAX_ENTRIES
            : Math.min(Leaf.MAX_ENTRIES / 2, Leaf.MAX_KEY_BYTES / suffixLength);
    return (Math.min(keyLength, MAX_SHARED_BYTES) + bytesOfSeparator(commonLength + 1))
        / Math.max(1, keysInFullLeaf * 0.75);
  }

  static long bytesOfSeparator(int length) {
    return length <= SHORT_SEPARATOR_BYTES ? 0 : bytesOfArray(length);
  }

  /// G1 gives whole regions to an array of half a region or more.
  static long bytesOfArray(int length) {
    return length < REGION_BYTES / 2 ? length : (length / REGION_BYTES + 1) * REGION_BYTES;
  }

  /// Memory that it takes, in bytes.
  public long bytes() {
    return bytes;
  }

  /// What readers may see from now on.
  public IndexView freeze() {
    epoch++;
    return new IndexView(root, bytes);
  }

  /// The writer's own view; valid until its next change.
  public IndexView working() {
    return new IndexView(root, bytes);
  }

  /// Begins to drop what no read at `revision` or later needs; [#pruneStep] does the work.
  public void beginPrune(long revision) {
    pruneFrom = new byte[0];
    pruneRevision = revision;
  }

  /// Whether a prune pass is under way.
  public boolean isPruning() {
    return pruneFrom != null;
  }

  /// Goes on with the pass over at most `leaves` leaves.
  ///
  /// @return whether there is more to do
  public boolean pruneStep(int leaves) {
    for (int i = 0; i < leaves && pruneFrom != null; i++) {
      descend(pruneFrom);
      pruneFrom = upperBound();
      Leaf pruned = leaf.pruned(epoch, pruneRevision);
      if (pruned != leaf) {
        bytes += pruned.bytes() - leaf.bytes();
        leaf = pruned;
        climb(null, null, false);
        shrink();
      }
    }
    return pruneFrom != null;
  }

  /// Keys that are deleted together are neighbours, and so are many that are loaded.
  private void descend(byte[] key) {
    if (!pathHolds || !leaf.keys().beginsUpTo(key) || !isBelowUpperBound(key)) {
      descendFromRoot(key);
    }
    countedLiveBytes = leaf.liveBytes;
    countedHistoryBytes = leaf.historyBytes;
  }

  private void descendFromRoot(byte[] key) {
    pathHolds = true;
    Node node = root;
    depth = 0;
    while (node instanceof Branch branch) {
      int step = branch.childFor(key);
      path[depth] = branch;
      steps[depth++] = step;
      node = branch.child(step);
    }
    leaf = (Leaf) node;
  }

  private boolean isBelowUpperBound(byte[] key) {
    byte[] bound = upperBound();
    return bound == null || Arrays.compareUnsigned(key, bound) < 0;
  }

  /// Least key behind the leaf of the last descent, null at the end.
  private byte @Nullable [] upperBound() {
    for (int i = depth - 1; i >= 0; i--) {
      if (steps[i] + 1 < path[i].size()) {
        return path[i].lowerBoundOf(steps[i] + 1);
      }
    }
    return null;
  }

  private void supersede(int at, long main, int sub, long create, long version, int length) {
    leaf = leaf.owned(epoch);
    bytes += leaf.supersede(at, main, sub, create, version, length);
    climb(null, null, false);
  }

  private void insert(
      Position position, byte[] key, long main, int sub, long create, long version, int length) {
    boolean last = position.at() == leaf.size() && upperBound() == null;
    bytes -= leaf.bytesWithoutHistories();
    leaf = leaf.withRoom(epoch, key.length - position.shared());
    leaf.insert(position, key, main, sub, create, version, length);
    if (!leaf.isOverfull()) {
      bytes += leaf.bytesWithoutHistories();
      climb(null, null, false);
      return;
    }
    pathHolds = false;
    // Ascending inserts at the very end leave full leaves behind, not half-full ones.
    Leaf right = leaf.split(last ? leaf.size() - 1 : leaf.splitPoint());
    byte[] separator = separator(leaf.keys().get(leaf.size() - 1), right.keys().get(0));
    bytes += leaf.bytesWithoutHistories() + right.bytesWithoutHistories();
    bytes += bytesOfSeparator(separator.length);
    climb(separator, right, last);
  }

  /// Shortest key that is > `left` and ≤ `right`.
  private static byte[] separator(byte[] left, byte[] right) {
    int common = Arrays.mismatch(left, right);
    return Arrays.copyOf(right, common + 1);
  }

  /// Puts the changed leaf, and `sibling` right of it, into its ancestors. `last`: these are the
  /// last of the tree.
  private void climb(byte @Nullable [] separator, @Nullable Node sibling, boolean last) {
    Node changed = leaf;
    byte[] bound = separator;
    Node right = sibling;
    long moreLive = leaf.liveBytes + (right == null ? 0 : right.liveBytes) - countedLiveBytes;
    long moreHistory =
        leaf.historyBytes + (right == null ? 0 : right.historyBytes) - countedHistoryBytes;
    for (int i = depth - 1; i >= 0; i--) {
      Branch parent = path[i].owned(epoch);
      path[i] = parent;
      parent.addBytes(moreLive, moreHistory);
      parent.replace(steps[i], changed);
      if (right != null && bound != null) {
        parent.insert(steps[i] + 1, bound, right);
        right = null;
        if (parent.isOverfull()) {
          int middle = last ? parent.size() - 2 : parent.size() / 2;
          bound = parent.lowerBoundOf(middle);
          right = parent.split(middle);
        }
      }
      changed = parent;
    }
    root = right != null && bound != null ? Branch.over(epoch, changed, bound, right) : changed;
  }

  /// Takes an emptied leaf out, or merges a small one with a neighbour, and so on upwards. The path
  /// is the writer's own.
  private void shrink() {
    pathHolds = false;
    Node node = leaf;
    for (int i = depth - 1; i >= 0; i--) {
      Branch parent = path[i];
      if (node.size() == 0) {
        if (parent.size() > 1) {
          bytes -= bytesOfSeparator(parent.lowerBoundOf(Math.max(1, steps[i])).length);
        }
        parent.remove(steps[i]);
      } else if (node.size() >= MIN_FILL || !mergeWithNeighbour(parent, steps[i])) {
        break;
      }
      for (int up = i - 1, child = i; up >= 0; up--, child--) {
        path[up].replace(steps[up], path[child]);
      }
      node = parent;
    }
    while (root instanceof Branch branch && branch.size() <= 1) {
      root = branch.size() == 0 ? Leaf.EMPTY : branch.child(0);
    }
  }

  private boolean mergeWithNeighbour(Branch parent, int at) {
    int left = at + 1 < parent.size() ? at : at - 1;
    if (left < 0) {
      return false;
    }
    Node merged =
        switch (parent.child(left)) {
          case Leaf a -> {
            Leaf b = (Leaf) parent.child(left + 1);
            boolean fits =
                a.size() + b.size() <= MERGED_FILL
                    && Leaf.fits(
                        a.size() + b.size(), a.keys().suffixBytes() + b.keys().suffixBytes());
            yield fits ? a.concat(epoch, b) : null;
          }
          case Branch a -> {
            Branch b = (Branch) parent.child(left + 1);
            boolean fits = a.size() + b.size() <= MERGED_FILL;
            yield fits ? a.concat(epoch, parent.lowerBoundOf(left + 1), b) : null;
          }
        };
    if (merged == null) {
      return false;
    }
    // The separator of two branches has moved into the merged one.
    if (merged instanceof Leaf both) {
      bytes +=
          both.bytes()
              - ((Leaf) parent.child(left)).bytes()
              - ((Leaf) parent.child(left + 1)).bytes();
      bytes -= bytesOfSeparator(parent.lowerBoundOf(left + 1).length);
    }
    parent.remove(left + 1);
    parent.replace(left, merged);
    return true;
  }

  private void trim(Node node) {
    switch (node) {
      case Leaf last -> {
        if (last.owner == epoch) {
          last.trim();
        }
      }
      case Branch branch -> {
        for (int i = 0; i < branch.size(); i++) {
          trim(branch.child(i));
        }
      }
    }
  }
}
