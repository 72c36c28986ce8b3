package dev.etcdj.core.statemachine.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A sorted set of byte strings, stored contiguously in blocks. The garbage collector sees five
/// objects for each block and none for an entry. Not thread-safe.
///
/// Invariant: a block holds the entries from its lower bound up to the next block's lower bound.
/// The first block's bound is the empty string, and only that block may be empty.
final class PackedSet {
  /// A larger block is split, because an insertion moves half of its bytes on average.
  private static final int MAX_BLOCK_BYTES = 4 << 10;

  private static final byte[] EMPTY = {};

  private final NavigableMap<byte[], Block> blocks = new TreeMap<>(Arrays::compareUnsigned);

  /// The block of the last operation. Operations in key order find their block without a search.
  private Block recent = new Block(EMPTY);

  PackedSet() {
    blocks.put(EMPTY, recent);
  }

  boolean isEmpty() {
    return blocks.size() == 1 && recent.size == 0;
  }

  /// Adds a copy of `entry`, unless the set contains it.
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

  /// Returns what follows `prefix` in each entry that begins with it, in byte order.
  List<byte[]> suffixes(byte[] prefix) {
    return collect(prefix, false);
  }

  /// Removes the entries that begin with `prefix`, and returns their [#suffixes].
  List<byte[]> removeAll(byte[] prefix) {
    return collect(prefix, true);
  }

  /// Returns the least entry that is not below `bound`, or null if there is none.
  byte @Nullable [] ceiling(byte[] bound) {
    Block block = searchBlock(bound);
    int found = block.search(bound);
    int index = found < 0 ? ~found : found;
    if (index < block.size) {
      return block.copy(index, 0);
    }
    return block.next == null ? null : block.next.copy(0, 0);
  }

  /// Returns the greatest entry that is below `bound`, or null if there is none.
  ///
  /// @param bound null to get the greatest entry of the set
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

    /// Entry i lies in `bytes` from `offsets[i]` to `offsets[i + 1]`.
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

    /// Returns the index of `entry`, or the complement of the index at which it would be.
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

    /// Moves the upper half of the entries to a new block.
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
