package dev.etcdj.mvcc.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/// A sparse index of the keys of one revision, with which a watcher finds its events without
/// looking at the others. A range deletion and a lease revocation delete in key order, so a block
/// of consecutive events covers a narrow range of keys. Events in no order get a block each.
/// Immutable.
final class KeyBlocks {
  static final int BLOCK_EVENTS = 64;
  private static final int BLOCK_BYTES = 64 << 10;

  /// Fewer keys may ascend by chance, and their block would overlap many others.
  private static final int MIN_ORDERED_EVENTS = 16;

  /// Keys are compared by this many bytes, which bounds the index for very long keys.
  private static final int KEY_BYTES = 1 << 10;

  /// A block, the headers of its keys and its two slots.
  private static final int BLOCK_OVERHEAD_BYTES = 112;

  /// The events at the positions `from` ≤ position < `to`.
  ///
  /// @param bytes the size of their stored values
  record Span(int from, int to, long bytes) {
    Span through(Span last) {
      return new Span(from, last.to, bytes + last.bytes);
    }
  }

  private record Block(byte[] first, byte[] last, boolean deletes, Span span) {}

  /// Ordered by their first key.
  private final Block[] blocks;

  /// At i, the highest key of the blocks up to i.
  private final byte[][] highest;

  private final long heapBytes;

  /// Takes the events of a revision in execution order.
  static final class Builder {
    private final List<Block> blocks = new ArrayList<>();

    /// The events of the next block, each as a block of its own.
    private final List<Block> open = new ArrayList<>();

    private long openBytes;

    void add(WatchEvent event, int position) {
      byte[] key = event.keyPrefix(KEY_BYTES);
      if (!open.isEmpty() && !fits(key, event.isDelete())) {
        closeBlock();
      }
      int bytes = event.keyValue().length;
      open.add(new Block(key, key, event.isDelete(), new Span(position, position + 1, bytes)));
      openBytes += bytes;
    }

    private boolean fits(byte[] key, boolean delete) {
      return open.size() < BLOCK_EVENTS
          && openBytes < BLOCK_BYTES
          && open.getLast().deletes == delete
          && Arrays.compareUnsigned(open.getLast().last, key) <= 0;
    }

    private void closeBlock() {
      if (open.size() < MIN_ORDERED_EVENTS) {
        blocks.addAll(open);
      } else {
        Block first = open.getFirst();
        Block last = open.getLast();
        Span span = new Span(first.span.from, last.span.to, openBytes);
        blocks.add(new Block(first.first, last.last, first.deletes, span));
      }
      open.clear();
      openBytes = 0;
    }

    KeyBlocks build() {
      closeBlock();
      blocks.sort(Comparator.comparing(Block::first, Arrays::compareUnsigned));
      return new KeyBlocks(blocks.toArray(new Block[0]));
    }
  }

  private KeyBlocks(Block[] blocks) {
    this.blocks = blocks;
    this.highest = new byte[blocks.length][];
    long bytes = 0;
    for (int i = 0; i < blocks.length; i++) {
      byte[] last = blocks[i].last;
      highest[i] =
          i > 0 && Arrays.compareUnsigned(highest[i - 1], last) > 0 ? highest[i - 1] : last;
      bytes += BLOCK_OVERHEAD_BYTES + blocks[i].first.length + last.length;
    }
    this.heapBytes = bytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  /// The spans that hold all events for `filter` and a few others, in execution order.
  List<Span> find(EventFilter filter) {
    WatchRange range = filter.range();
    byte[] start =
        range.start.length > KEY_BYTES ? Arrays.copyOf(range.start, KEY_BYTES) : range.start;
    List<Span> found = new ArrayList<>();
    for (int i = firstReaching(start);
        i < blocks.length && !range.endsBefore(blocks[i].first);
        i++) {
      if (filter.wantsKind(blocks[i].deletes)
          && Arrays.compareUnsigned(blocks[i].last, start) >= 0) {
        found.add(blocks[i].span);
      }
    }
    found.sort(Comparator.comparingInt(Span::from));
    List<Span> merged = new ArrayList<>();
    for (Span span : found) {
      boolean follows = !merged.isEmpty() && merged.getLast().to == span.from;
      merged.add(follows ? merged.removeLast().through(span) : span);
    }
    return merged;
  }

  private int firstReaching(byte[] key) {
    int low = 0;
    int high = highest.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(highest[middle], key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  static int events(List<Span> spans) {
    return spans.stream().mapToInt(span -> span.to - span.from).sum();
  }

  static long bytes(List<Span> spans) {
    return spans.stream().mapToLong(Span::bytes).sum();
  }
}
