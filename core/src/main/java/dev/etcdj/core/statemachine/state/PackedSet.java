package dev.etcdj.core.statemachine.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A sorted set of byte strings, called entries. The entries are packed into byte arrays, called
/// blocks, to reduce the work of the garbage collector: the heap holds five objects for each block
/// and no object for an entry. Not thread-safe.
///
/// Invariant: a block holds the entries from its lower bound up to the next block's lower bound.
/// The first block's lower bound is the empty string, and only the first block may be empty.
final class PackedSet {
  /// A block that grows beyond this size is split. Small blocks keep insertions cheap, because an
  /// insertion moves half of the block's bytes on average.
  private static final int MAX_BLOCK_BYTES = 4 << 10;

  private static final byte[] EMPTY = {};

  private final NavigableMap<byte[], Block> blocks = new TreeMap<>(Arrays::compareUnsigned);

  /// The block that the last operation used. Consecutive operations on nearby entries reuse this
  /// block, and need no search in `blocks`.
  private Block recent = new Block(EMPTY);

  PackedSet() {
    blocks.put(EMPTY, recent);
  }

  boolean isEmpty() {
    return blocks.size() == 1 && recent.size == 0;
  }

  /// Adds a copy of `entry`, unless the set already contains an equal entry.
  void add(byte[] entry) {
    Block block = blockOf(entry);
    int index = block.search(entry);
    if (index >= 0) {
      return;
    }
    block.insert(~index, entry);
    if (block.usedBytes() > MAX_BLOCK_BYTES && block.size > 1) {
      Block upper = block.split();
      blocks.put(upper.lowerBound, upper);
    }
  }

  /// Removes `entry`, if the set contains it.
  void remove(byte[] entry) {
    Block block = blockOf(entry);
    int index = block.search(entry);
    if (index >= 0) {
      remove(block, index, index + 1);
    }
  }

  private void remove(Block block, int from, int to) {
    block.delete(from, to);
    if (block.size == 0 && block.lowerBound.length > 0) {
      blocks.remove(block.lowerBound);
      recent = searchBlock(block.lowerBound);
      recent.next = block.next;
    }
  }

  /// Finds the entries that begin with `prefix`, and returns them in byte order with the prefix
  /// removed.
  List<byte[]> suffixes(byte[] prefix) {
    return collect(prefix, false);
  }

  /// Removes the entries that begin with `prefix`, and returns them in byte order with the prefix
  /// removed.
  List<byte[]> removeAll(byte[] prefix) {
    return collect(prefix, true);
  }

  /// Returns the smallest entry that is greater than or equal to `bound`, or null if there is none.
  byte @Nullable [] ceiling(byte[] bound) {
    Block block = searchBlock(bound);
    int found = block.search(bound);
    int index = found < 0 ? ~found : found;
    if (index < block.size) {
      return block.copy(index, 0);
    }
    return block.next == null ? null : block.next.copy(0, 0);
  }

  /// Returns the greatest entry that is less than `bound`, or null if there is none.
  ///
  /// @param bound the exclusive upper bound; null to get the greatest entry of the set
  byte @Nullable [] lower(byte @Nullable [] bound) {
    var below = bound == null ? blocks : blocks.headMap(bound, false);
    for (Block block : below.descendingMap().values()) {
      int found = bound == null ? block.size : block.search(bound);
      int index = found < 0 ? ~found : found;
      if (index > 0) {
        return block.copy(index - 1, 0);
      }
    }
    return null;
  }

  private List<byte[]> collect(byte[] prefix, boolean removes) {
    List<byte[]> suffixes = new ArrayList<>();
    Block block = blockOf(prefix);
    int found = block.search(prefix);
    for (int from = found < 0 ? ~found : found; block != null; from = 0) {
      int to = from;
      for (; to < block.size && block.startsWith(to, prefix); to++) {
        suffixes.add(block.copy(to, prefix.length));
      }
      Block next = to == block.size ? block.next : null;
      if (removes && to > from) {
        remove(block, from, to);
      }
      block = next;
    }
    return suffixes;
  }

  private Block blockOf(byte[] entry) {
    if (!recent.covers(entry)) {
      recent = searchBlock(entry);
    }
    return recent;
  }

  private Block searchBlock(byte[] entry) {
    return Objects.requireNonNull(blocks.floorEntry(entry)).getValue();
  }

  private static final class Block {
    private final byte[] lowerBound;
    private @Nullable Block next;
    private byte[] bytes = EMPTY;

    /// The start of each entry in `bytes`. Entry `i` lies from `offsets[i]` to `offsets[i + 1]`.
    private int[] offsets = {0};

    private int size;

    Block(byte[] lowerBound) {
      this.lowerBound = lowerBound;
    }

    int usedBytes() {
      return offsets[size];
    }

    boolean covers(byte[] entry) {
      return Arrays.compareUnsigned(lowerBound, entry) <= 0
          && (next == null || Arrays.compareUnsigned(entry, next.lowerBound) < 0);
    }

    /// Returns the position of `entry` in this block. If the entry is missing, returns the bitwise
    /// complement (`~`) of the position at which it would be inserted.
    int search(byte[] entry) {
      int low = 0;
      int high = size;
      while (low < high) {
        int mid = (low + high) >>> 1;
        int order =
            Arrays.compareUnsigned(bytes, offsets[mid], offsets[mid + 1], entry, 0, entry.length);
        if (order == 0) {
          return mid;
        } else if (order < 0) {
          low = mid + 1;
        } else {
          high = mid;
        }
      }
      return ~low;
    }

    boolean startsWith(int index, byte[] prefix) {
      int end = Math.min(offsets[index] + prefix.length, offsets[index + 1]);
      return Arrays.equals(bytes, offsets[index], end, prefix, 0, prefix.length);
    }

    byte[] copy(int index, int skippedBytes) {
      return Arrays.copyOfRange(bytes, offsets[index] + skippedBytes, offsets[index + 1]);
    }

    void insert(int index, byte[] entry) {
      int used = usedBytes();
      if (used + entry.length > bytes.length) {
        bytes = Arrays.copyOf(bytes, used + used / 4 + entry.length);
      }
      if (size + 1 == offsets.length) {
        offsets = Arrays.copyOf(offsets, 2 * offsets.length);
      }
      int start = offsets[index];
      System.arraycopy(bytes, start, bytes, start + entry.length, used - start);
      System.arraycopy(entry, 0, bytes, start, entry.length);
      for (int i = size; i >= index; i--) {
        offsets[i + 1] = offsets[i] + entry.length;
      }
      size++;
    }

    void delete(int from, int to) {
      int deletedBytes = offsets[to] - offsets[from];
      System.arraycopy(bytes, offsets[to], bytes, offsets[from], usedBytes() - offsets[to]);
      for (int i = to; i <= size; i++) {
        offsets[i - (to - from)] = offsets[i] - deletedBytes;
      }
      size -= to - from;
      if (usedBytes() < bytes.length / 2) {
        trim();
      }
    }

    /// Moves the upper half of the entries to a new block, and returns the new block.
    Block split() {
      int half = size / 2;
      Block upper = new Block(copy(half, 0));
      upper.bytes = Arrays.copyOfRange(bytes, offsets[half], usedBytes());
      upper.size = size - half;
      upper.offsets = new int[upper.size + 1];
      Arrays.setAll(upper.offsets, i -> offsets[half + i] - offsets[half]);
      upper.next = next;
      next = upper;
      size = half;
      trim();
      return upper;
    }

    private void trim() {
      bytes = Arrays.copyOf(bytes, usedBytes());
      offsets = Arrays.copyOf(offsets, size + 1);
    }
  }
}
